// The depth and the rates of queues over time. The server keeps no history: the samples are those that this tab has taken.

const { h, s, number } = require('./dom.js');

const SPANS_MINUTES = [1, 2, 5, 15];
const KEPT_MILLIS = 15 * 60_000;
const LEAST_STEP_MILLIS = 900;
/** Samples that are further apart are not joined: the page was closed, or the node did not answer. */
const GAP_MILLIS = 90_000;
const HEIGHT = 64;
const WIDTH = 300;

const DEPTHS = { ready: 'ready', in_flight: 'in flight', delayed: 'delayed' };
const RATES = { enqueued: 'sent', acked: 'acknowledged', dead: 'dead' };

/**
 * Adds a sample to a series, and forgets old ones.
 *
 * @param pairs the queues to add up, each as [now, before]. Rates come from each queue's own counters, so a queue that comes or goes makes no spike.
 */
function record(series, pairs, at, millis) {
  const sum = value => pairs.reduce((total, [now, before]) => total + value(now, before), 0);
  const sample = { at };
  for (const name in DEPTHS) sample[name] = sum(now => now[name]);
  if (millis < GAP_MILLIS) {
    for (const name in RATES) sample[name] = sum((now, before) => before ? Math.max(0, now[name] - before[name]) : 0) * 1_000 / millis;
  }
  series.push(sample);
  while (series[0].at < at - KEPT_MILLIS) series.shift();
}

/** Whether enough time has passed for a rate that means something. */
const isDue = millis => millis >= LEAST_STEP_MILLIS;

const perSecond = rate => `${rate >= 10 || Number.isInteger(rate) ? number(Math.round(rate)) : rate.toFixed(1)}/s`;

/** The least of 1, 2, 5, 10, 20, … that is not below the value. */
function ceiling(value) {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, value)));
  return [1, 2, 5, 10].map(factor => factor * power).find(top => top >= value);
}

function chart(title, series, lines, format) {
  const last = series.at(-1);
  const minutes = SPANS_MINUTES.find(span => span * 60_000 >= last.at - series[0].at) ?? SPANS_MINUTES.at(-1);
  const names = Object.keys(lines);
  const top = ceiling(Math.max(...series.flatMap(sample => names.map(name => sample[name] ?? 0))));
  const path = name => series.map((sample, index) => {
    if (sample[name] === undefined) return '';
    const before = series[index - 1];
    const point = `${(WIDTH * (1 - (last.at - sample.at) / (minutes * 60_000))).toFixed(1)} ${(HEIGHT * (1 - sample[name] / top)).toFixed(1)}`;
    return before?.[name] !== undefined && sample.at - before.at < GAP_MILLIS ? `L${point}` : `M${point}h0`;
  }).join('');
  return h('figure', { class: 'chart' },
    h('div', { class: 'axis' }, h('b', {}, title), h('span', {}, `scale 0 to ${format(top)}`)),
    s('svg', { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': `${title} in the last ${minutes} min, on a scale up to ${format(top)}` },
      [...names].reverse().map(name => s('path', { class: `line ${name}`, d: path(name) }))),
    h('div', { class: 'axis' }, h('span', {}, `−${minutes} min`), h('span', {}, 'now')),
    h('figcaption', {}, names.map(name => h('span', {}, h('i', { class: `line ${name}` }), `${lines[name]} ${last[name] === undefined ? '…' : format(last[name])}`))));
}

/** Returns the two charts of a series. */
const charts = series => series.length > 0 && h('div', { class: 'charts' }, chart('Depth', series, DEPTHS, number), chart('Rate', series, RATES, perSecond));

module.exports = { record, isDue, perSecond, charts };
