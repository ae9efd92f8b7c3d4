// Draws the plots of the overview from the points in #minutes, which each refresh replaces.
'use strict';

(() => {
  const HEIGHT = 150;
  const MIN_POINTS = 15;
  const number = value => value.toLocaleString('en', {maximumSignificantDigits: value < 100 ? 2 : 3});
  const BINARY_STEPS = Array.from({length: 60}, (_, power) => 2 ** power);

  // Each line is [label, field of a point, colour]. An idle plot reaches up to `least`.
  const PLOTS = {
    throughput: {format: value => Console.bytes(value) + '/s', steps: BINARY_STEPS, least: 1024, lines: [['Read', 'readBytesPerSecond', 'accent'], ['Written', 'writtenBytesPerSecond', 'second']]},
    latency: {format: value => value < 1000 ? number(value) + ' ms' : number(value / 1000) + ' s', least: 1, lines: [['Median', 'medianMs', 'accent'], ['99%', 'p99Ms', 'second']]},
    requests: {format: value => number(value) + '/s', least: 1, lines: [['Requests', 'requestsPerSecond', 'accent'], ['Errors', 'errorsPerSecond', 'bad']]},
    space: {format: Console.bytes, steps: BINARY_STEPS, least: 1024, lines: [['Used', 'usedBytes', 'accent']]},
  };

  const charts = new Map();
  const colour = name => getComputedStyle(document.documentElement).getPropertyValue('--' + name).trim().replace(/^#(.)(.)(.)$/, '#$1$1$2$2$3$3');

  function create(element, plot, data) {
    const axis = {stroke: () => colour('muted'), font: '11px ' + getComputedStyle(element).fontFamily, ticks: {show: false}};
    const chart = new uPlot({
      width: element.clientWidth,
      height: HEIGHT,
      padding: [10, 8, 0, 0],
      cursor: {y: false, drag: {x: false}, sync: {key: 'overview'}},
      legend: {markers: {width: 0, fill: (_, index) => index ? colour(plot.lines[index - 1][2]) : null}},
      scales: {y: {range: (_, min, max) => [0, Math.max(plot.least, max * 1.15)]}},
      axes: [
        {...axis, size: 26, space: 70, grid: {show: false}, values: (_, times) => times.map(time => new Date(time * 1000).toLocaleTimeString([], {hour: '2-digit', minute: '2-digit', hourCycle: 'h23'}))},
        {...axis, size: 72, space: 28, incrs: plot.steps, grid: {stroke: () => colour('line'), width: 1}, values: (_, values) => values.map(value => value ? plot.format(value).replace('.0 ', ' ') : '0')},
      ],
      series: [{}, ...plot.lines.map(([label, , name], line) => ({
        label,
        stroke: () => colour(name),
        fill: line ? undefined : () => colour(name) + '1c',
        width: 1.75,
        // A line needs two points, so one between gaps is drawn as a dot.
        points: {show: false, size: 5, fill: () => colour(name), filter: (self, index) => self.data[index].flatMap((value, i, all) => value != null && all[i - 1] == null && all[i + 1] == null ? [i] : [])},
        value(self, value, index, hovered) {
          const shown = hovered == null ? self.data[index].at(-1) : value;
          return shown == null ? '–' : plot.format(shown);
        },
      }))],
    }, data, element);
    new ResizeObserver(() => chart.setSize({width: element.clientWidth, height: HEIGHT})).observe(element);
    return chart;
  }

  function draw() {
    const hour = JSON.parse(document.getElementById('minutes')?.dataset.minutes ?? '[]');
    // A young cluster does not spend the plots on the time before its start.
    const first = hour.findIndex(point => point.requestsPerSecond || point.usedBytes != null);
    const minutes = hour.slice(Math.max(0, Math.min(first, hour.length - MIN_POINTS)));
    for (const element of document.querySelectorAll('[data-plot]')) {
      const plot = PLOTS[element.dataset.plot];
      const data = [minutes.map(point => Date.parse(point.time) / 1000), ...plot.lines.map(([, field]) => minutes.map(point => point[field]))];
      if (!charts.has(element)) {
        charts.set(element, create(element, plot, data));
      }
      charts.get(element).setData(data);
      charts.get(element).setLegend({idx: null});
    }
  }

  document.addEventListener('htmx:afterSettle', draw);
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw);
  draw();
})();
