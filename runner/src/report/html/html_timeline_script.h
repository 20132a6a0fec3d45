// SPDX-License-Identifier: GPL-2.0-or-later
// The JavaScript that makes the timelines in the HTML report interactive.
#pragma once

namespace o2lab {

/// The JavaScript that adds zooming, panning and tooltips with exact times to the SVG timelines. Its constant
/// LETTER must equal kLetterWidthPx in timeline_labels.cc.
inline constexpr char html_timeline_script[] = R"js(
const LETTER = 6.2;
const tip = document.createElement('div');
tip.className = 'tip';
document.body.append(tip);
function showTooltip(event, lines) {
  tip.replaceChildren(...lines.map((line) => Object.assign(document.createElement('div'), { textContent: line })));
  tip.style.display = lines.length ? 'block' : 'none';
  const left = Math.min(event.clientX + 14, innerWidth - tip.offsetWidth - 8);
  const top = event.clientY + 18 + tip.offsetHeight > innerHeight ? event.clientY - tip.offsetHeight - 10 : event.clientY + 18;
  tip.style.left = Math.max(left, 4) + 'px';
  tip.style.top = top + 'px';
}
const exact = (t) => (t < 0 ? '' : '+') + t.toFixed(3) + ' s';
function timeline(svg) {
  // The tooltips of this script replace those of the browser.
  for (const title of svg.querySelectorAll('title')) {
    title.parentNode.dataset.l = title.textContent;
    title.remove();
  }
  const spans = svg.querySelector('svg.spans'), axis = svg.querySelector('g.axis');
  const [start, , total, height] = spans.getAttribute('viewBox').split(' ').map(Number), end = start + total;
  const keys = [...svg.querySelectorAll('svg.key')], top = axis.querySelector('line')?.getAttribute('y1') ?? 0;
  const marks = [...svg.querySelectorAll('svg.m')].map((g) => ({ g, t: +g.dataset.t, text: g.querySelector('text'),
    y: +g.getAttribute('y'), important: g.classList.contains('bad') || g.classList.contains('fault') }));
  const named = [...marks].sort((a, b) => b.important - a.important || a.t - b.t);
  const beats = [...svg.querySelectorAll('path.beats')].map((path) => ({ y: +path.dataset.y,
    at: path.getAttribute('d').split('M').slice(1).map(parseFloat) }));
  const cursor = document.createElementNS(svg.namespaceURI, 'line');
  cursor.setAttribute('class', 'cursor');
  cursor.setAttribute('y2', height);
  cursor.style.display = 'none';
  svg.append(cursor);
  let from = start, to = end, width = 1;
  const measure = () => { width = svg.clientWidth || 1; };
  const x = (t) => (t - from) * width / (to - from);
  const percent = (t) => (100 * (t - from) / (to - from)).toFixed(3) + '%';
  function ticks() {
    const rough = (to - from) / Math.min(10, width / 70), power = 10 ** Math.floor(Math.log10(rough));
    const step = [1, 2, 5, 10].map((f) => f * power).find((s) => s >= rough * 0.999);
    const digits = Math.min(6, Math.max(0, Math.ceil(-Math.log10(step) - 1e-9)));
    let out = '';
    for (let i = Math.ceil(from / step - 1e-9); i * step <= to + step * 1e-6; ++i) {
      const at = percent(i * step);
      out += `<line class="grid" x1="${at}" x2="${at}" y1="${top}" y2="${height}"/><text class="tick" x="${at}" y="${height + 15}">${(i * step).toFixed(digits)} s</text>`;
    }
    axis.innerHTML = out;
  }
  function placeLabel(mark, side) {
    if (!mark.text) {
      mark.text = document.createElementNS(svg.namespaceURI, 'text');
      mark.text.setAttribute('y', 4);
      mark.g.append(mark.text);
      const label = mark.g.dataset.l;
      mark.text.textContent = label.length > 40 ? label.slice(0, 37) + '...' : label;
    }
    mark.text.style.display = side ? '' : 'none';
    mark.text.setAttribute('class', side < 0 ? 'before' : '');
    mark.text.setAttribute('x', side < 0 ? -9 : 9);
  }
  function move(element, t) {
    element.setAttribute('x', percent(t));
    element.style.display = x(t) < -1 || x(t) > width + 1 ? 'none' : '';
  }
  function draw() {
    measure();
    spans.setAttribute('viewBox', `${from} 0 ${to - from} ${height}`);
    ticks();
    for (const key of keys) {
      move(key, +key.dataset.t);
      const before = x(+key.dataset.t) > 0.45 * width;
      for (const text of key.querySelectorAll('text')) {
        text.classList.toggle('before', before);
        text.setAttribute('x', before ? -5 : 5);
      }
    }
    const taken = {};
    for (const mark of marks) {
      move(mark.g, mark.t);
      (taken[mark.y] ||= []).push([x(mark.t) - 7, x(mark.t) + 7]);
    }
    const free = (lane, a, b) => !lane.some(([c, d]) => a < d && c < b) && lane.push([a, b]);
    for (const mark of named) {
      const at = x(mark.t), long = Math.min(mark.g.dataset.l.length, 40) * LETTER, lane = taken[mark.y];
      if (at < -1 || at > width + 1) continue;
      if (at + 9 + long <= width && free(lane, at + 8, at + 13 + long)) placeLabel(mark, 1);
      else if (at - 9 - long >= 0 && free(lane, at - 13 - long, at - 8)) placeLabel(mark, -1);
      else if (mark.text) placeLabel(mark, 0);
    }
  }
  function show(a, b) {
    const span = Math.max(Math.min(b - a, total), total / 5000);
    from = Math.min(Math.max(a, start), end - span);
    to = from + span;
    svg.classList.toggle('near', span < total * 0.9999);
    draw();
    onWidthChange.observe(svg);
  }
  const onWidthChange = new ResizeObserver(draw);
  const zoom = (factor, at) => show(at - (at - from) * factor, at + (to - at) * factor);
  const pointerPosition = (event) => {
    measure();
    const box = svg.getBoundingClientRect();
    return { x: event.clientX - box.left, y: event.clientY - box.top };
  };
  svg.addEventListener('wheel', (event) => {
    if (!event.ctrlKey) return;
    event.preventDefault();
    zoom(event.deltaY > 0 ? 1.25 : 0.8, from + pointerPosition(event).x / width * (to - from));
  }, { passive: false });
  let drag = null;
  svg.addEventListener('pointerdown', (event) => {
    if (event.button !== 0 || !svg.classList.contains('near')) return;
    drag = { at: pointerPosition(event).x, from, to };
    svg.setPointerCapture(event.pointerId);
  });
  svg.addEventListener('pointerup', () => { drag = null; });
  svg.addEventListener('dblclick', () => show(start, end));
  svg.addEventListener('pointerleave', (event) => { cursor.style.display = 'none'; showTooltip(event, []); });
  svg.addEventListener('pointermove', (event) => {
    const at = pointerPosition(event);
    if (drag) {
      const moved = (drag.at - at.x) / width * (drag.to - drag.from);
      show(drag.from + moved, drag.to + moved);
      return;
    }
    const t = from + at.x / width * (to - from);
    if (t < from || t > to) return showTooltip(event, []);
    cursor.style.display = '';
    cursor.setAttribute('x1', at.x);
    cursor.setAttribute('x2', at.x);
    const lines = [exact(t)];
    const near = marks.filter((m) => Math.abs(x(m.t) - at.x) < 7 && Math.abs(m.y - at.y) < 12);
    near.sort((a, b) => Math.abs(x(a.t) - at.x) - Math.abs(x(b.t) - at.x));
    for (const m of near.slice(0, 6))
      lines.push(exact(m.t) + (m.g.dataset.e ? ' \u00b1' + m.g.dataset.e + ' ms' : '') + '  ' + m.g.dataset.l);
    if (near.length > 6) lines.push(`and ${near.length - 6} more here`);
    for (const row of beats)
      if (at.y >= row.y - 2 && at.y <= row.y + 8)
        for (const b of row.at) if (Math.abs(x(b) - at.x) < 4) lines.push(exact(b) + '  heartbeat write');
    for (const one of document.elementsFromPoint(event.clientX, event.clientY))
      if (one.tagName === 'rect' && one.dataset.l && svg.contains(one)) {
        const begin = +one.getAttribute('x'), length = +one.getAttribute('width');
        lines.push(`${one.dataset.l}: ${exact(begin)} to ${exact(begin + length)}, ${length.toFixed(3)} s`);
      }
    showTooltip(event, lines);
  });
  const bar = document.createElement('div');
  bar.className = 'zoom';
  const middle = () => (from + to) / 2;
  for (const [text, title, act] of [['+', 'zoom in (Ctrl and the mouse wheel); drag to move', () => zoom(0.5, middle())], ['\u2212', 'zoom out', () => zoom(2, middle())],
    ['\u25c2', 'earlier', () => show(from - (to - from) / 2, to - (to - from) / 2)],
    ['\u25b8', 'later', () => show(from + (to - from) / 2, to + (to - from) / 2)], ['all', 'the whole case', () => show(start, end)]]) {
    const b = Object.assign(document.createElement('button'), { type: 'button', textContent: text, title });
    b.addEventListener('click', act);
    bar.append(b);
  }
  svg.after(bar);
}
function initTimelines(details) {
  if (details.dataset.initialized) return;
  details.dataset.initialized = 1;
  details.querySelectorAll('svg.timeline').forEach(timeline);
}
for (const one of document.querySelectorAll('details.case')) {
  one.addEventListener('toggle', () => { if (one.open) initTimelines(one); });
  if (one.open) initTimelines(one);
}
)js";

}  // namespace o2lab
