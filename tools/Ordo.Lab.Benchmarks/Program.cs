using System.Diagnostics;
using System.Globalization;
using Microsoft.Playwright;

// What a visitor of the lab waits for, in the distribution's Chromium: `dotnet run -c Release --project
// tools/Ordo.Lab.Benchmarks`, beside an `ordo lab`.
const int Rounds = 5;
var address = args.Length > 0 ? args[0] : "http://localhost:7480/";

using var playwright = await Playwright.CreateAsync();
await using var browser = await playwright.Chromium.LaunchAsync(
    new() { ExecutablePath = "/usr/bin/chromium", Args = ["--no-sandbox"] }
);

await PrintAsync("from the address to a leader on the page", async () =>
{
    await using var context = await browser.NewContextAsync(); // With nothing in its cache.
    var page = await context.NewPageAsync();
    return await TimeAsync(async () =>
    {
        await page.GotoAsync(address);
        await page.WaitForSelectorAsync("#members .leader");
    });
});

var shown = await browser.NewPageAsync();
await shown.GotoAsync($"{address}#seed=7&members=5&at=130");
await shown.WaitForSelectorAsync("#diagram:not([hidden])", new() { Timeout = 120_000 });

await PrintAsync("longest time between two pictures in 10 s of real time, 5 members, 50 requests/s", async () =>
{
    await shown.SelectOptionAsync("#speed", "1");
    await shown.ClickAsync("#play");
    var longest = await shown.EvaluateAsync<double>(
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
    await shown.ClickAsync("#play");
    return longest;
});

await PrintAsync("looking back", async () => await TimeAsync(() => LookAsync(Random.Shared.Next(1, 120))));

await PrintAsync("going on from a minute back", async () =>
{
    var end = await shown.EvaluateAsync<double>("() => document.querySelector('#back').max / 1000");
    await LookAsync((int)end - 60);
    var took = await TimeAsync(async () =>
    {
        await shown.EvaluateAsync("() => document.querySelector('[data-all=storm]').click()");
        await shown.WaitForURLAsync(url => url.Contains("do=storm", StringComparison.Ordinal));
    });
    await shown.GotoAsync("about:blank");
    await shown.GotoAsync($"{address}#seed=7&members=5&at={Random.Shared.Next(70, 130)}");
    await shown.WaitForSelectorAsync("#diagram:not([hidden])", new() { Timeout = 120_000 });
    return took;
});

async Task LookAsync(int second)
{
    await shown.FillAsync("#back", $"{1000 * second}");
    await shown.WaitForFunctionAsync(
        "second => parseFloat(document.querySelector('#now').textContent) === second",
        second
    );
}

static async Task<double> TimeAsync(Func<Task> what)
{
    var clock = Stopwatch.StartNew();
    await what();
    return clock.Elapsed.TotalMilliseconds;
}

static async Task PrintAsync(string what, Func<Task<double>> measure)
{
    List<double> all = [];
    for (var round = 0; round < Rounds; round++)
    {
        all.Add(await measure());
    }

    all.Sort();
    Console.WriteLine(
        string.Create(
            CultureInfo.InvariantCulture,
            $"{what}: {all[0]:F0} to {all[^1]:F0} ms, median {all[Rounds / 2]:F0}"
        )
    );
}
