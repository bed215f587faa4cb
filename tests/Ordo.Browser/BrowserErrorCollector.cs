using Microsoft.Playwright;

namespace Ordo.Browser;

/// <summary>
/// Collects a page's uncaught exceptions and its console errors and warnings, including content security policy
/// violations.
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

    /// <summary>Whether failed network requests are ignored.</summary>
    public bool IgnoreNetworkErrors { get; set; }

    /// <summary>Fails the test if any error was collected.</summary>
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
