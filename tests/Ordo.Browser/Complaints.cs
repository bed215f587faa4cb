using Microsoft.Playwright;

namespace Ordo.Browser;

/// <summary>
/// What a browser complains of: an error of the page, a line on its console, or what its policy forbids, which Chromium
/// says there, too.
/// </summary>
public sealed class Complaints
{
    private readonly List<string> _all = [];

    public Complaints(IPage page)
    {
        page.PageError += (_, error) => Add(error);
        page.Console += (_, message) =>
        {
            if (
                message.Type is "error" or "warning"
                && !(MayLoseServer && message.Text.Contains("net::ERR_", StringComparison.Ordinal))
            )
            {
                Add(message.Text);
            }
        };
    }

    /// <summary>Whether it may complain of requests that nobody answers.</summary>
    public bool MayLoseServer { get; set; }

    /// <summary>Fails a test whose page had any.</summary>
    public void None()
    {
        lock (_all)
        {
            Assert.True(_all.Count == 0, $"The browser reported:\n{string.Join('\n', _all.Distinct())}");
        }
    }

    private void Add(string what)
    {
        lock (_all)
        {
            _all.Add(what);
        }
    }
}
