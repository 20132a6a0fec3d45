// SPDX-License-Identifier: GPL-2.0-or-later
// The style sheets that are embedded in all HTML reports.
#pragma once

namespace o2lab {

inline constexpr char html_style[] = R"css(
* { box-sizing: border-box; }
body { margin: 0 auto; padding: 16px 24px 64px; max-width: 1400px; background: var(--page); color: var(--text);
  font: 15px/1.5 system-ui, "Segoe UI", "Noto Sans", "DejaVu Sans", sans-serif; overflow-wrap: break-word; }
a { color: var(--link); text-decoration: none; } a:hover { text-decoration: underline; }
h1 { margin: 0; font-size: 24px; line-height: 1.25; } h2 { margin: 32px 0 10px; font-size: 18px; }
h3 { margin: 14px 0 6px; font-size: 14px; color: var(--soft); font-weight: 600; }
p { margin: 6px 0; } .soft { color: var(--soft); } .small { font-size: 13px; } .late { color: var(--bad); font-weight: 600; }
.num { text-align: right; white-space: nowrap; font-variant-numeric: tabular-nums; }
pre, code { font: 13px/1.45 ui-monospace, "DejaVu Sans Mono", monospace; }
pre { margin: 0; padding: 10px 12px; background: var(--code); border: 1px solid var(--line); border-radius: 6px;
  white-space: pre-wrap; overflow-wrap: anywhere; tab-size: 8; }
pre.log { font-size: 12px; } pre.log > * { display: block; padding-left: min(21ch, 12vw); text-indent: max(-21ch, -12vw); }
pre.log mark { color: var(--bad); background: var(--bad-soft); font-weight: 600; } pre.log + dl.story { margin-top: 14px; }
header { padding: 12px 18px; background: var(--card); border: 1px solid var(--line); border-left: 6px solid var(--skip); border-radius: 8px; }
header.fail { border-left-color: var(--bad); } header.fail h1 { color: var(--bad); }
header.pass { border-left-color: var(--good); } header.pass h1 { color: var(--good); }
header ul { margin: 0; padding: 0; list-style: none; } header :is(li, summary) { font-size: 13px; } header pre { margin: 10px 0; }
nav { font-size: 13px; } nav a { margin-right: 14px; }
dl.facts { display: grid; grid-template-columns: max-content 1fr; gap: 4px 20px; margin: 0; }
dl.facts.small { grid-template-columns: fit-content(50%) 1fr; }
dl.facts dt { color: var(--soft); } dl.facts dd { margin: 0; overflow-wrap: anywhere; }
.command { position: relative; margin-top: 14px; } .command pre { padding-right: 84px; }
button { font: inherit; font-size: 13px; padding: 2px 12px; color: var(--text); background: var(--card); border: 1px solid var(--line);
  border-radius: 5px; cursor: pointer; } button:hover { border-color: var(--soft); }
.command button { position: absolute; top: 7px; right: 8px; }
.scroll { overflow-x: auto; }
table { width: 100%; border-collapse: collapse; } th { text-align: left; font-weight: 600; font-size: 13px; color: var(--soft); }
th, td { padding: 6px 12px 6px 0; border-bottom: 1px solid var(--line); vertical-align: top; } th.num { text-align: right; }
table.cases td:nth-child(2), .intervals td:first-child, :is(.audits, .events, .incidents) td:last-child, .parts td { overflow-wrap: anywhere; }
table.cases td:nth-child(2) { width: 100%; } table.cases td.num { font-size: 13px; }
table.cases tr.suite td { padding-top: 18px; border-bottom-color: var(--soft); } .remark { font-size: 13px; font-weight: 600; }
.intervals { width: auto; } .intervals td { vertical-align: middle; }
.phases td { padding-block: 3px; line-height: 1.3; white-space: nowrap; vertical-align: middle; } .phases td div { font-size: 12px; color: var(--soft); }
.phases :is(th.num, td div) { white-space: normal; }
.phases :is(td.plot, th:last-child) { width: 28%; min-width: 180px; padding-inline: 16px 0; } .phases th svg { display: inline; }
.phases .setup td { padding-top: 12px; font-size: 13px; white-space: normal; }
.phases .limits { fill: var(--code); stroke: var(--soft); } .phases .missed { fill: var(--bad-soft); stroke: var(--bad); }
.chart { overflow-x: auto; } .chart table { width: auto; } .chart td { padding: 0 8px 0 0; border: 0; font-size: 12px; line-height: 20px; white-space: nowrap; }
.chart .lanes svg { fill: none; stroke: currentColor; stroke-width: 1.3; background: linear-gradient(90deg, transparent 19px, var(--line) 0 21px, transparent 0) 0 0 / 40px; }
.audits td:first-child { width: 1%; } :is(.events, .incidents) td { font-size: 13px; padding: 2px 14px 2px 0; } :is(.events, .incidents) td:not(:last-child) { width: 1%; white-space: nowrap; }
.badge { display: inline-block; min-width: 44px; padding: 0 8px; border-radius: 10px; font-size: 12px; font-weight: 600; line-height: 20px; text-align: center; white-space: nowrap; }
.badge.pass { color: var(--good); background: var(--good-soft); } .badge.skip { color: var(--skip); background: var(--skip-soft); }
.badge.fail, .badge.error { color: var(--bad); background: var(--bad-soft); }
.tag { font-size: 12px; font-weight: 600; color: var(--bad); }
details.case { margin: 10px 0; padding: 0 18px; background: var(--card); border: 1px solid var(--line); border-radius: 8px; }
details.case[open] { padding-bottom: 18px; }
details.case > summary { display: flex; gap: 12px; align-items: center; margin: 0 -18px; padding: 9px 18px; list-style: none; }
details.case > summary::-webkit-details-marker { display: none; }
details.case > summary::before { content: "\25B8"; color: var(--soft); } details.case[open] > summary::before { content: "\25BE"; }
details.case > summary b { flex: 1; font-weight: 600; overflow-wrap: anywhere; } details:target { outline: 2px solid var(--link); outline-offset: 2px; }
summary { cursor: pointer; } summary.soft { margin-top: 6px; } .message { margin: 8px 0; } .message .place { font-size: 13px; color: var(--soft); }
ul.files { display: flex; flex-wrap: wrap; gap: 4px 20px; margin: 0; padding: 0; list-style: none; overflow-wrap: anywhere; }
svg { display: block; } svg.symbols { position: absolute; } svg.bar { max-width: 100%; }
div.plot { position: relative; padding: 0 16px 0 58px; } svg.timeline { user-select: none; touch-action: pan-y; } svg.timeline.near { cursor: grab; }
.zoom { position: absolute; right: 0; bottom: 100%; display: flex; gap: 4px; margin-bottom: 4px; } .zoom button { padding: 0 9px; }
.tip { position: fixed; display: none; z-index: 9; padding: 5px 9px; max-width: min(520px, 95vw); font-size: 12px; line-height: 1.4; pointer-events: none;
  color: var(--text); background: var(--card); border: 1px solid var(--soft); border-radius: 5px; font-variant-numeric: tabular-nums; }
dl.story { display: grid; grid-template-columns: 8em 1fr; gap: 4px 18px; margin: 0 0 8px; } dl.story dt { color: var(--soft); font-weight: 600; }
dl.story dd { margin: 0; overflow-wrap: anywhere; } dl.story dt.late { color: var(--bad); } details + dl.story { margin-top: 14px; }
dl.story .at { display: inline-block; min-width: 72px; text-align: right; margin-right: 8px; color: var(--soft); font-variant-numeric: tabular-nums; }
.progress { display: flex; gap: 3px; align-items: flex-end; height: 68px; } .progress span { display: flex; flex-direction: column; justify-content: flex-end; flex: 0 1 14px; }
.progress i { display: block; } .progress .this { outline: 1.5px solid var(--text); outline-offset: 1px; }
i.pass { background: var(--good); } i.fail { background: var(--bad); } i.skip { background: var(--skip); }
.earlier { display: flex; gap: 2px; margin-top: 4px; } .earlier i { width: 5px; height: 8px; opacity: .8; }
.legend { display: flex; margin: 6px 0 10px; flex-wrap: wrap; gap: 2px 18px; font-size: 12px; color: var(--soft); }
.legend span { display: flex; gap: 5px; align-items: center; } .legend svg { flex: none; }
@media (max-width: 900px) { .zoom { position: static; justify-content: flex-end; margin: 4px -16px 0 0; } }
@media (max-width: 760px) {
  body { padding: 10px 10px 40px; font-size: 14px; } header { padding: 8px 10px; } h1 { font-size: 20px; } header .reason { display: none; }
  h3 { font-size: 13px; } .small, pre { font-size: 12px; }
  details.case { padding: 0 10px; } details.case > summary { flex-wrap: wrap; margin: 0 -10px; padding: 8px 10px; gap: 2px 8px; }
  details.case > summary b { flex: 1 0 100%; order: 1; font-size: 13px; }
  table.phases tr td.plot { width: 100%; padding: 0; border: 0; } .phases td.soft { display: none; }
  dl.story { display: block; } dl.story dt { margin-top: 4px; } dl.facts { gap: 4px 12px; }
  table:not(.events), table:not(.events) tbody { display: block; width: 100%; }
  table:not(.events) tr { display: flex; flex-wrap: wrap; gap: 2px 10px; padding: 7px 0; border-bottom: 1px solid var(--line); }
  table:not(.events) tr:has(th), td:empty { display: none; }
  body table:not(.events) tr td:not(.plot) { padding: 0; border: 0; width: auto; min-width: 0; max-width: 100%; text-align: left;
    white-space: normal; overflow-wrap: anywhere; }
  table.cases td:nth-child(2) { flex: 1 0 70%; } table.cases tr.suite { padding-top: 16px; }
  table.audits td:last-child, table.intervals td:first-child, table.morning td:nth-child(2) { flex-basis: 100%; }
  td[data-title] { font-size: 13px; } td[data-title]::before { content: attr(data-title) " "; color: var(--soft); }
  .command pre { padding: 38px 10px 10px; } td svg[viewBox] { max-width: 100%; height: auto; } }
@media print { button { display: none; } }
)css";

/// The colours, and the rules for SVG graphics. These rules also work in an SVG file of its own. The window
/// widths in the media queries are the plot widths of timeline_labels.cc plus the margins of the page.
inline constexpr char html_graphics_style[] = R"css(
:root { color-scheme: light dark;
  --page: #fbfbfa; --card: #fff; --text: #1d2125; --soft: #5b646d; --line: #dfe3e6; --code: #f2f4f5; --link: #0b5cad;
  --bad: #b3261e; --bad-soft: #fbeae8; --good: #1a7439; --good-soft: #e5f3e9; --skip: #6b5d00; --skip-soft: #f6f0d4;
  --fault: #b45f06; --info: #3b6ea5; }
@media (prefers-color-scheme: dark) { :root {
  --page: #15181b; --card: #1c2024; --text: #e3e6e8; --soft: #9aa5af; --line: #343b41; --code: #14171a; --link: #7db7f2;
  --bad: #ff8a80; --bad-soft: #40211f; --good: #71c98d; --good-soft: #1b3323; --skip: #d9c45c; --skip-soft: #35301a;
  --fault: #f0a55b; --info: #86b6e8; } }
svg text { font: 11px system-ui, "Segoe UI", "Noto Sans", "DejaVu Sans", sans-serif; fill: var(--text); }
svg.bar .band { fill: var(--info); fill-opacity: .2; } svg .rail { fill: var(--line); } svg .bound { stroke: var(--info); stroke-width: 1.5; }
svg .good { fill: var(--good); } svg .bad { fill: var(--bad); } svg .fault { fill: var(--fault); } svg .info { fill: var(--info); } svg .step { fill: var(--soft); }
svg.timeline, svg.m, svg.key { overflow: visible; } svg .grid { stroke: var(--line); }
svg text.lane { font-weight: 600; } svg text.tick { text-anchor: middle; fill: var(--soft); }
svg text.first { text-anchor: start; } svg text.before, svg text.last { text-anchor: end; }
svg.m use { stroke: var(--card); stroke-width: 1; }
svg.timeline text { paint-order: stroke; stroke: var(--card); stroke-width: 4px; stroke-linejoin: round; }
svg.key path { stroke: var(--info); } svg.key.fault path { stroke: var(--fault); } svg.key.fault text { fill: var(--fault); }
svg.key.bad path { stroke: var(--bad); stroke-width: 1.5; } svg.key.bad text { fill: var(--bad); }
svg .alive { fill: var(--code); } svg .band { fill: var(--fault); fill-opacity: .22; } svg .band.all { fill-opacity: .06; }
svg .fence { fill: var(--fault); } svg .detection { fill: var(--info); } svg .lock_recovery { fill: #b455c9; }
svg .journal_replay { fill: var(--good); } svg .first_operation { fill: var(--text); } svg .phase { fill-opacity: .6; }
svg .command { fill: currentColor; fill-opacity: .45; }
svg .member { fill: var(--good); } svg .connected { fill: var(--info); } svg .recovery { fill: var(--info); fill-opacity: .3; }
svg .expected { fill: var(--bad); fill-opacity: .07; stroke: var(--bad); stroke-dasharray: 4 3; stroke-width: 1; vector-effect: non-scaling-stroke; }
svg .beats { stroke: var(--soft); stroke-width: 1.2; fill: none; vector-effect: non-scaling-stroke; }
svg .cursor { stroke: var(--soft); stroke-width: 1; pointer-events: none; }
svg .now { fill: var(--info); fill-opacity: .75; } svg .past { fill: var(--soft); fill-opacity: .35; }
svg .cell { fill: var(--code); stroke: var(--line); } svg .cell.green { fill: var(--good-soft); stroke: var(--good); }
svg .cell.red { fill: var(--bad); } svg .cell.due { fill: var(--bad-soft); stroke: var(--line); }
svg .cell.wrong { stroke: var(--bad); stroke-width: 2.5; stroke-dasharray: 2 3; }
svg text.mark { text-anchor: middle; } svg text.head { font-weight: 600; } svg .cell.red + text { fill: var(--page); }
svg text.narrow { display: none; }
@media (max-width: 1180px) { svg text.w1000 { display: none; } }
@media (max-width: 780px) { svg text.w600 { display: none; } svg text.narrow { display: inline; } }
)css";

}  // namespace o2lab
