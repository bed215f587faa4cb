using Microsoft.Playwright;
using Ordo.Browser;

namespace Ordo.Systems.Tests.Labs.Chord.Web;

/// <summary>
/// Opens the page of a fake ring in a browser. Browser errors are collected, and fail the test when it ends.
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

    /// <summary>The nodes in the ring diagram.</summary>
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

    public ILocator LocateBySelector(string selector) => Page.Locator(selector);

    /// <summary>Locates a node in the diagram.</summary>
    public ILocator LocateNodeCircle(int number) =>
        LocateBySelector($"#ring circle[data-node='{_ringInspector.FormatNodeIdAsHex(number)}']");

    /// <summary>Locates a node's label in the diagram.</summary>
    public ILocator LocateNodeLabel(int number) =>
        LocateBySelector($"#ring text[data-node='{_ringInspector.FormatNodeIdAsHex(number)}']");

    /// <summary>Locates a node in the list.</summary>
    public ILocator LocateNodeButton(int number) =>
        LocateBySelector($"#nodes button[data-node='{_ringInspector.FormatNodeIdAsHex(number)}']");

    /// <summary>Enters a key and starts a lookup.</summary>
    public async Task SubmitKeyLookupAsync(string key)
    {
        await LocateBySelector("#key").FillAsync(key);
        await LocateBySelector("#search button[type=submit]").ClickAsync();
    }

    /// <summary>Stops the web server. From then on, failed browser requests do not fail the test.</summary>
    public async Task StopWebHostAsync()
    {
        _browserErrorCollector.IgnoreNetworkErrors = true;
        await _webHost.DisposeAsync();
    }

    /// <summary>Restarts the web server on the same port.</summary>
    public async Task RestartWebHostAsync() =>
        _webHost = await WebHostHarness.StartAsync(_ringInspector, fixedPort: _webHost.Port);

    public async ValueTask DisposeAsync()
    {
        await Page.Context.CloseAsync();
        await _webHost.DisposeAsync();
        _browserErrorCollector.AssertNoErrors();
    }
}
