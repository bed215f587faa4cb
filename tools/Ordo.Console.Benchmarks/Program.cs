using System.Diagnostics;
using System.Text;
using Microsoft.Playwright;
using Ordo.Client;

// Fills a new cluster with 100,000 sequences and a register of 1,000,000 numbers, and then measures the response times
// of the web console in the system's Chromium. Start `ordo up` with an empty directory before running this program.
const int Rounds = 5;
const int NumberCount = 1_000_000;
var address = args.Length > 0 ? args[0] : "http://127.0.0.1:7410";
await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = [address] });
if (await client.ListSequencesAsync().AnyAsync())
{
    await Console.Error.WriteLineAsync("The cluster already has sequences. Start 'ordo up' with an empty directory.");
    return 1;
}

await FillClusterAsync();
using var playwright = await Playwright.CreateAsync();
await using var browser = await playwright.Chromium.LaunchAsync(
    new() { ExecutablePath = "/usr/bin/chromium", Args = ["--no-sandbox"] }
);

await MeasureAsync("overview", "overview", "Throughput");
await MeasureAsync("first page of sequences", "sequences", "customer-00001");
await MeasureAsync("search for the last sequence", "sequences?search=99999", "customer-99999");
await MeasureAsync("sequences with a register", "sequences?formatted=true", "INV-1000000");
await MeasureAsync("first page of the register", "sequences/invoices/register", "INV-1000000");
await MeasureAsync("page in the middle", "sequences/invoices/register?after=INV-0500000", "INV-0499999");
await MeasureAsync("search by number", "sequences/invoices/register?search=INV-0000007", "INV-0000007");
await MeasureAsync("search for the oldest key", "sequences/invoices/register?search=batch-0", "INV-0001000");
await MeasureAsync("only void numbers", "sequences/invoices/register?voided=true", "INV-0000001");
await MeasureAsync("export of all numbers", "sequences/invoices/register", "Downloaded", async page =>
{
    await page.ClickAsync("text=Export CSV");
    await page.ClickAsync("dialog .primary");
});

var list = Encoding.ASCII.GetBytes(string.Join('\n', Enumerable.Range(1, NumberCount).Select(id => $"INV-{id:D7}")));
await MeasureAsync(
    "check of all numbers",
    "sequences/invoices/register",
    "1,000,000 numbers and found 1 difference",
    async page =>
    {
        await page.ClickAsync("text=Check against a list");
        await page.SetInputFilesAsync(
            "dialog input",
            new FilePayload
            {
                Name = "list",
                MimeType = "text/csv",
                Buffer = list,
            }
        );
        await page.ClickAsync("dialog .primary");
    }
);
return 0;

async Task FillClusterAsync()
{
    await Console.Error.WriteLineAsync("filling the cluster");
    foreach (var batch in Enumerable.Range(1, 99_999).Chunk(1000))
    {
        await Task.WhenAll(batch.Select(id => client.GetSequence($"customer-{id:D5}").NextAsync().AsTask()));
    }

    var invoices = client.GetSequence("invoices");
    await invoices.CreateAsync(new SequenceOptions { Format = "INV-{id:0000000}", Period = NumberPeriod.Never });
    for (var batch = 0; batch < NumberCount / 1000; batch++)
    {
        await invoices.NextNumbersAsync(new DateOnly(2026, 12, 31), count: 1000, $"batch-{batch}");
    }

    await invoices.VoidNumberAsync(1, "printer jam");
}

// Each round loads the console with an empty cache, and ends when the expected text appears.
async Task MeasureAsync(string label, string view, string expectedText, Func<IPage, Task>? act = null)
{
    List<long> samples = [];
    long bytes = 0;
    for (var round = 0; round < Rounds; round++)
    {
        await using var context = await browser.NewContextAsync();
        context.SetDefaultTimeout(120_000);
        var page = await context.NewPageAsync();
        var stopwatch = Stopwatch.StartNew();
        await page.GotoAsync($"{address}/#/{view}");
        await (act?.Invoke(page) ?? Task.CompletedTask);
        await page.EvaluateAsync(
            """
            async text => {
                while (!document.body.textContent.includes(text)) {
                    if (performance.now() > 120_000) throw new Error(document.body.innerText);
                    await new Promise(requestAnimationFrame);
                }
            }
            """,
            expectedText
        );
        samples.Add(stopwatch.ElapsedMilliseconds);
        bytes = await page.EvaluateAsync<long>(
            "() => performance.getEntries().reduce((sum, entry) => sum + (entry.transferSize ?? 0), 0)"
        );
    }

    samples.Sort();
    Console.WriteLine($"{label}: {samples[0]} to {samples[^1]} ms, median {samples[Rounds / 2]}, {bytes / 1000} kB");
}
