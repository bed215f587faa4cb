using Microsoft.Playwright;

namespace Ordo.Browser;

/// <summary>A Chromium instance that all tests of a class share.</summary>
public sealed class ChromiumFixture : IAsyncLifetime
{
    /// <summary>The path at which the Debian package installs Chromium.</summary>
    private const string ExecutablePath = "/usr/bin/chromium";

    /// <summary>The time after which a browser action or assertion counts as hung.</summary>
    private const float TimeoutMs = 60_000;

    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public async ValueTask InitializeAsync()
    {
        if (!File.Exists(ExecutablePath))
        {
            return;
        }

        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(
            new()
            {
                ExecutablePath = ExecutablePath,
                Args = ["--no-sandbox"],
                Timeout = TimeoutMs,
            }
        );
        Assertions.SetDefaultExpectTimeout(TimeoutMs);
    }

    /// <summary>Opens a page in a new, isolated browser context.</summary>
    public async Task<IPage> NewPageAsync(BrowserNewContextOptions? options = null)
    {
        Prerequisite.Require(_browser is not null, "the package chromium");
        var context = await _browser.NewContextAsync(options);
        context.SetDefaultTimeout(TimeoutMs);
        return await context.NewPageAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
        }

        _playwright?.Dispose();
    }
}
