using Microsoft.Playwright;
using Ordo.Browser;

namespace Ordo.Chord.Tests.Web;

/// <summary>
/// The page of a fake ring, open in the browser. What the browser complains of is kept, and fails the test at its end.
/// </summary>
internal sealed class RingPageHarness : IAsyncDisposable
{
    private readonly BrowserErrorCollector _browserErrors;
    private readonly FakeRingInspector _ring;
    private WebHostHarness _host;

    private RingPageHarness(WebHostHarness host, FakeRingInspector ring, IPage page)
    {
        _host = host;
        _ring = ring;
        Page = page;
        _browserErrors = new BrowserErrorCollector(page);
    }

    public IPage Page { get; }

    /// <summary>The nodes of the picture.</summary>
    public ILocator NodeCircles => Locate("#ring circle.node");

    public static async Task<RingPageHarness> OpenAsync(
        ChromiumFixture chromium,
        FakeRingInspector ring,
        BrowserNewContextOptions? options = null
    )
    {
        var page = await chromium.NewPageAsync(options);
        var harness = new RingPageHarness(await WebHostHarness.StartAsync(ring), ring, page);
        await page.GotoAsync(harness._host.Address.AbsoluteUri);
        return harness;
    }

    /// <summary>What stands at a CSS selector.</summary>
    public ILocator Locate(string selector) => Page.Locator(selector);

    /// <summary>A node of the picture.</summary>
    public ILocator LocateNode(int number) => Locate($"#ring circle[data-node='{_ring.FormatId(number)}']");

    /// <summary>What is written beside a node of the picture.</summary>
    public ILocator LocateLabel(int number) => Locate($"#ring text[data-node='{_ring.FormatId(number)}']");

    /// <summary>A node of the list.</summary>
    public ILocator LocateButton(int number) => Locate($"#nodes button[data-node='{_ring.FormatId(number)}']");

    /// <summary>Types a key and asks for its way.</summary>
    public async Task LookupAsync(string key)
    {
        await Locate("#key").FillAsync(key);
        await Locate("#search button[type=submit]").ClickAsync();
    }

    /// <summary>
    /// Stops the node behind the page. From here on the browser may complain of requests that nobody answers.
    /// </summary>
    public async Task StopHostAsync()
    {
        _browserErrors.IgnoreNetworkErrors = true;
        await _host.DisposeAsync();
    }

    /// <summary>Starts it again at the same port.</summary>
    public async Task StartHostAsync() => _host = await WebHostHarness.StartAsync(_ring, fixedPort: _host.Port);

    public async ValueTask DisposeAsync()
    {
        await Page.Context.CloseAsync();
        await _host.DisposeAsync();
        _browserErrors.AssertNoErrors();
    }
}
