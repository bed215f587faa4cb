using System.Diagnostics;
using System.Globalization;
using Microsoft.Playwright;

// Measures the lab's response times in the system's Chromium. Start `ordo lab` before running this program.
const int Rounds = 5;
var address = args.Length > 0 ? args[0] : "http://localhost:7480/";

using var playwright = await Playwright.CreateAsync();
await using var browser = await playwright.Chromium.LaunchAsync(
    new() { ExecutablePath = "/usr/bin/chromium", Args = ["--no-sandbox"] }
);

await MeasureAndPrintAsync("page load until a leader is shown", async () =>
{
    // A new browser context starts with an empty HTTP cache.
    await using var context = await browser.NewContextAsync();
    var page = await context.NewPageAsync();
    return await TimeAsync(async () =>
    {
        await page.GotoAsync(address);
        await page.WaitForSelectorAsync("#members .leader");
    });
});

var labPage = await browser.NewPageAsync();
await labPage.GotoAsync($"{address}#seed=7&members=5&at=130");
await labPage.WaitForSelectorAsync("#diagram:not([hidden])", new() { Timeout = 120_000 });

await MeasureAndPrintAsync("longest time between frames in 10 s of real time, 5 members, 50 requests/s", async () =>
{
    await labPage.SelectOptionAsync("#speed", "1");
    await labPage.ClickAsync("#play");
    var longestFrameGapMs = await labPage.EvaluateAsync<double>(
        """
        () => new Promise(done => {
          const clock = document.getElementById('now');
          let [first, before, longest, text] = [performance.now(), performance.now(), 0, ''];
          const look = now => {
            if (clock.textContent !== text) {
              longest = Math.max(longest, now - before);
              before = now;
              text = clock.textContent;
            }
            now - first < 10000 ? requestAnimationFrame(look) : done(longest);
          };
          requestAnimationFrame(look);
        })
        """
    );
    await labPage.ClickAsync("#play");
    return longestFrameGapMs;
});

await MeasureAndPrintAsync("seeking backward", async () =>
    await TimeAsync(() => SeekAsync(Random.Shared.Next(1, 120)))
);

await MeasureAndPrintAsync("resuming from one minute earlier", async () =>
{
    var end = await labPage.EvaluateAsync<double>("() => document.querySelector('#timeline').max / 1000");
    await SeekAsync((int)end - 60);
    var elapsedMs = await TimeAsync(async () =>
    {
        await labPage.EvaluateAsync("() => document.querySelector('[data-cluster-fault=storm]').click()");
        await labPage.WaitForURLAsync(url => url.Contains("do=storm", StringComparison.Ordinal));
    });
    await labPage.GotoAsync("about:blank");
    await labPage.GotoAsync($"{address}#seed=7&members=5&at={Random.Shared.Next(70, 130)}");
    await labPage.WaitForSelectorAsync("#diagram:not([hidden])", new() { Timeout = 120_000 });
    return elapsedMs;
});

async Task SeekAsync(int second)
{
    await labPage.FillAsync("#timeline", $"{1000 * second}");
    await labPage.WaitForFunctionAsync(
        "second => parseFloat(document.querySelector('#now').textContent) === second",
        second
    );
}

static async Task<double> TimeAsync(Func<Task> action)
{
    var stopwatch = Stopwatch.StartNew();
    await action();
    return stopwatch.Elapsed.TotalMilliseconds;
}

static async Task MeasureAndPrintAsync(string label, Func<Task<double>> measure)
{
    List<double> samples = [];
    for (var round = 0; round < Rounds; round++)
    {
        samples.Add(await measure());
    }

    samples.Sort();
    Console.WriteLine(
        string.Create(
            CultureInfo.InvariantCulture,
            $"{label}: {samples[0]:F0} to {samples[^1]:F0} ms, median {samples[Rounds / 2]:F0}"
        )
    );
}
