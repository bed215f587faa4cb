using Microsoft.Playwright;

namespace Ordo.Browser;

/// <summary>
/// What a browser complains of: an error of the page, a line on its console, or what its policy forbids, which Chromium
/// says there, too.
/// </summary>
public sealed class BrowserErrorCollector
{
    private readonly List<string> _errors = [];

    public BrowserErrorCollector(IPage page)
    {
        page.PageError += (_, error) => Add(error);
        page.Console += (_, message) =>
        {
            if (
                message.Type is "error" or "warning"
                && !(IgnoreNetworkErrors && message.Text.Contains("net::ERR_", StringComparison.Ordinal))
            )
            {
                Add(message.Text);
            }
        };
    }

    /// <summary>Whether it may complain of requests that nobody answers.</summary>
    public bool IgnoreNetworkErrors { get; set; }

    /// <summary>Fails a test whose page had any.</summary>
    public void AssertNoErrors()
    {
        lock (_errors)
        {
            Assert.True(_errors.Count == 0, $"The browser reported:\n{string.Join('\n', _errors.Distinct())}");
        }
    }

    private void Add(string message)
    {
        lock (_errors)
        {
            _errors.Add(message);
        }
    }
}
