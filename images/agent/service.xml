<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<!-- Template for a systemd service that runs on every node where a volume is mounted. See USING THE VOLUME in o2member(8). -->
<configuration>
 <resources>
  <clone id="@UNIT@-clone">
   <meta_attributes id="@UNIT@-meta"><nvpair id="@UNIT@-interleave" name="interleave" value="true"/></meta_attributes>
   <primitive id="@UNIT@" class="systemd" type="@UNIT@">
    <operations><op id="@UNIT@-monitor" name="monitor" interval="60s" timeout="100s"/>
     <op id="@UNIT@-start" name="start" interval="0" timeout="100s"/><op id="@UNIT@-stop" name="stop" interval="0" timeout="100s"/></operations>
   </primitive>
  </clone>
 </resources>
 <constraints>
  <rsc_order id="@UNIT@-after-volume" first="@CLONE@" then="@UNIT@-clone"/>
  <rsc_colocation id="@UNIT@-with-volume" rsc="@UNIT@-clone" with-rsc="@CLONE@" score="INFINITY"/>
 </constraints>
</configuration>
