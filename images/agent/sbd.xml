<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<!-- Pacemaker settings for OCFS2 with sbd fencing, to be loaded with cibadmin(8).
     load-threshold: starts wait for each other, so Pacemaker must run them in parallel.
     start-failure-is-fatal: a failed start may be retried.
     no-quorum-policy: a volume cannot be unmounted without quorum, and a failed stop gets the node fenced. -->
<configuration>
 <crm_config>
  <cluster_property_set id="cib-bootstrap-options">
   <nvpair id="cib-bootstrap-options-load-threshold" name="load-threshold" value="1000%"/>
   <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="freeze"/>
   <nvpair id="cib-bootstrap-options-start-failure-is-fatal" name="start-failure-is-fatal" value="false"/>
   <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="120s"/>
  </cluster_property_set>
 </crm_config>
 <resources>
  <primitive id="fencing" class="stonith" type="fence_o2sbd"/>
 </resources>
</configuration>
