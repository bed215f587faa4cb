using Microsoft.Playwright;
using Ordo.Browser;

namespace Ordo.Chord.Tests.Web;

/// <summary>
/// The page of a fake ring, open in the browser. What the browser complains of is kept, and fails the test at its end.
/// </summary>
internal sealed class RingPageHarness : IAsyncDisposable
{
    private readonly BrowserErrorCollector _browserErrorCollector;
    private readonly FakeRingInspector _ringInspector;
    private WebHostHarness _webHost;

    private RingPageHarness(WebHostHarness host, FakeRingInspector ring, IPage page)
    {
        _webHost = host;
        _ringInspector = ring;
        Page = page;
        _browserErrorCollector = new BrowserErrorCollector(page);
    }

    public IPage Page { get; }

    /// <summary>The nodes of the picture.</summary>
    public ILocator NodeCirclesLocator => LocateBySelector("#ring circle.node");

    public static async Task<RingPageHarness> StartHostAndOpenPageAsync(
        ChromiumFixture chromium,
        FakeRingInspector ring,
        BrowserNewContextOptions? options = null
    )
    {
        var page = await chromium.NewPageAsync(options);
        var harness = new RingPageHarness(await WebHostHarness.StartAsync(ring), ring, page);
        await page.GotoAsync(harness._webHost.BaseUrl.AbsoluteUri);
        return harness;
    }

    /// <summary>What stands at a CSS selector.</summary>
    public ILocator LocateBySelector(string selector) => Page.Locator(selector);

    /// <summary>A node of the picture.</summary>
    public ILocator LocateNodeCircle(int number) =>
        LocateBySelector($"#ring circle[data-node='{_ringInspector.FormatNodeIdAsHex(number)}']");

    /// <summary>What is written beside a node of the picture.</summary>
    public ILocator LocateNodeLabel(int number) =>
        LocateBySelector($"#ring text[data-node='{_ringInspector.FormatNodeIdAsHex(number)}']");

    /// <summary>A node of the list.</summary>
    public ILocator LocateNodeButton(int number) =>
        LocateBySelector($"#nodes button[data-node='{_ringInspector.FormatNodeIdAsHex(number)}']");

    /// <summary>Types a key and asks for its way.</summary>
    public async Task SubmitKeyLookupAsync(string key)
    {
        await LocateBySelector("#key").FillAsync(key);
        await LocateBySelector("#search button[type=submit]").ClickAsync();
    }

    /// <summary>
    /// Stops the node behind the page. From here on the browser may complain of requests that nobody answers.
    /// </summary>
    public async Task StopWebHostAsync()
    {
        _browserErrorCollector.IgnoreNetworkErrors = true;
        await _webHost.DisposeAsync();
    }

    /// <summary>Starts it again at the same port.</summary>
    public async Task RestartWebHostAsync() =>
        _webHost = await WebHostHarness.StartAsync(_ringInspector, fixedPort: _webHost.Port);

    public async ValueTask DisposeAsync()
    {
        await Page.Context.CloseAsync();
        await _webHost.DisposeAsync();
        _browserErrorCollector.AssertNoErrors();
    }
}
