<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<!-- Template of the resource that `mount -t o2member DEVICE DIRECTORY` creates for a volume that has none yet. To change it,
     edit a copy at /etc/o2member/volume.xml. The file must contain one clone with the id @ID@ and one ocf:o2lab:o2member
     resource in that clone. Ids must be unique in the whole CIB, so each one starts with @ID@. -->
<clone id="@ID@">
 <meta_attributes id="@ID@-meta">
  <nvpair id="@ID@-notify" name="notify" value="true"/>
  <nvpair id="@ID@-interleave" name="interleave" value="true"/>
  <nvpair id="@ID@-clone-max" name="clone-max" value="8"/>
 </meta_attributes>
 <primitive id="@ID@-member" class="ocf" provider="o2lab" type="o2member">
  <instance_attributes id="@ID@-parameters">
   <nvpair id="@ID@-device" name="device" value="@DEVICE@"/>
   <nvpair id="@ID@-directory" name="directory" value="@DIRECTORY@"/>
   <nvpair id="@ID@-options" name="options" value="@OPTIONS@"/>
   <nvpair id="@ID@-force-unmount" name="force_unmount" value="true"/>
  </instance_attributes>
  <operations>
   <op id="@ID@-start" name="start" interval="0" timeout="120s"/>
   <op id="@ID@-stop" name="stop" interval="0" timeout="120s"/>
   <op id="@ID@-notify-op" name="notify" interval="0" timeout="120s"/>
   <op id="@ID@-monitor" name="monitor" interval="20s" timeout="40s"/>
  </operations>
 </primitive>
</clone>
