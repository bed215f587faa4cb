using System.Collections.Concurrent;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using Ordo.Browser;
using static Microsoft.Playwright.Assertions;

namespace Ordo.EndToEnd.Tests.WebConsole;

/// <summary>Drives the web console by the roles and labels that a user sees.</summary>
/// <remarks>
/// Disposing it fails the test after a script error, a policy violation or a request to another site.
/// </remarks>
internal sealed class ConsolePage(IPage page, string baseUrl) : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _problems = new();

    public IPage Page => page;

    public ILocator Header => page.GetByRole(AriaRole.Banner);

    public ILocator Main => page.GetByRole(AriaRole.Main);

    public ILocator Dialog => page.GetByRole(AriaRole.Dialog);

    public ILocator Rows => Main.Locator("table.data tbody tr");

    /// <param name="address">The host and port of the member, optionally followed by a path.</param>
    public static async Task<ConsolePage> OpenAsync(
        ChromiumFixture chromium,
        string address,
        string view,
        string? timeZone = null
    )
    {
        var newPage = await chromium.NewPageAsync(new() { TimezoneId = timeZone });
        var console = new ConsolePage(newPage, $"http://{address}/");
        console.CollectProblems();
        await console.GoToAsync(view);
        return console;
    }

    public Task GoToAsync(string view) => page.GotoAsync($"{baseUrl}#/{view}");

    public ILocator Card(string title) => Main.GetByRole(AriaRole.Region, new() { Name = title, Exact = true });

    public ILocator Link(string name) => page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    public ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public Task SearchAsync(string text) => page.GetByRole(AriaRole.Searchbox).FillAsync(text);

    /// <summary>Waits until the view contains the text. Any white space in the view counts as one space.</summary>
    public Task ShowsAsync(string text) => Expect(Main).ToContainTextAsync(text, new() { UseInnerText = true });

    /// <summary>Waits until the first column of the view's table has exactly these values.</summary>
    public Task ListsAsync(params IEnumerable<string> values) =>
        Expect(Rows.Locator("td:first-child")).ToHaveTextAsync(values);

    public async Task SignInAsync(string token)
    {
        await page.GetByLabel("Token").FillAsync(token);
        await page.Keyboard.PressAsync("Enter");
    }

    /// <summary>Opens the dialog of a button, submits it, and waits until it has closed.</summary>
    public async Task RunAsync(string button, params (string Label, string Value)[] fields)
    {
        await Button(button).ClickAsync();
        await SubmitAsync(fields);
        await Expect(Dialog).ToHaveTextAsync(Array.Empty<string>());
    }

    /// <summary>Fills the open dialog and submits it.</summary>
    public async Task SubmitAsync(params (string Label, string Value)[] fields)
    {
        foreach (var (label, value) in fields)
        {
            await Dialog.GetByLabel(label).FillAsync(value);
        }

        await Dialog.Locator("button.primary").ClickAsync();
    }

    /// <summary>Waits until the open dialog shows an error that contains the text.</summary>
    public Task RejectsAsync(string text) => Expect(Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync(text);

    /// <summary>Runs the action of a button, and returns the path of the file that it downloads.</summary>
    public async Task<string> DownloadAsync(string button) =>
        await (await page.RunAndWaitForDownloadAsync(() => RunAsync(button))).PathAsync();

    /// <summary>Returns the file that a button downloads without a dialog.</summary>
    public async Task<byte[]> DownloadBytesAsync(string button) =>
        File.ReadAllBytes(await (await page.RunAndWaitForDownloadAsync(() => Button(button).ClickAsync())).PathAsync());

    /// <summary>Checks the view with axe and for overflow, on a light desktop and on a dark phone.</summary>
    public async Task AssertAccessibleAsync()
    {
        foreach (var (width, scheme) in new[] { (360, ColorScheme.Dark), (1280, ColorScheme.Light) })
        {
            await page.SetViewportSizeAsync(width, 800);
            await page.EmulateMediaAsync(new() { ColorScheme = scheme });
            await Expect(page.Locator("html")).ToHaveJSPropertyAsync("scrollWidth", width);
            var violations = (await page.RunAxe())
                .Violations.Select(rule => $"{rule.Id}: {rule.Nodes[0].Html}")
                .ToList();
            Assert.True(violations.Count == 0, $"{page.Url} at {width} pixels:\n{string.Join('\n', violations)}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await page.Context.DisposeAsync();
        Assert.True(_problems.IsEmpty, string.Join('\n', _problems));
    }

    private void CollectProblems()
    {
        page.PageError += (_, error) => _problems.Enqueue(error);
        page.Console += (_, message) =>
        {
            // The browser also logs each error response of the API, which the console handles.
            if (
                message.Type == "error"
                && !message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal)
            )
            {
                _problems.Enqueue(message.Text);
            }
        };
        page.Request += (_, request) =>
        {
            if (!request.Url.StartsWith(baseUrl, StringComparison.Ordinal))
            {
                _problems.Enqueue($"The page requested {request.Url}.");
            }
        };
    }
}
