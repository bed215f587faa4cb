using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.WebConsole;

public sealed partial class StatusPageTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Serves_the_page_and_every_resource_it_references()
    {
        var page = await _api.GetAsync("/");
        Assert.Equal((HttpStatusCode.OK, "text/html"), (page.Status, page.MediaType));
        var referencedPaths = ResourceReferenceRegex()
            .Matches(page.BodyText)
            .Select(match => match.Groups["path"].Value)
            .ToList();
        Assert.Contains("status.js", referencedPaths);
        foreach (var path in referencedPaths)
        {
            Assert.Equal(HttpStatusCode.OK, (await _api.GetAsync(path)).Status);
        }
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/registers")]
    [InlineData("/api.js")]
    [InlineData("/status.js")]
    [InlineData("/charts.js")]
    [InlineData("/registers.js")]
    public async Task URLs_are_relative_so_pages_work_behind_a_proxy_path_prefix(string path) =>
        Assert.DoesNotMatch("""(href|src)="/|['`]/(v1|status)""", (await _api.GetAsync(path)).BodyText);

    [Fact]
    public async Task Redirects_a_path_with_a_trailing_slash() =>
        Assert.Equal("../registers?name=a", (await _api.GetAsync("/registers/?name=a")).GetHeader("Location"));

    [Fact]
    public async Task Loads_no_external_resources()
    {
        var page = await _api.GetAsync("/");
        Assert.StartsWith(
            "default-src 'none'; script-src 'self'",
            page.GetHeader("Content-Security-Policy"),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("://", page.BodyText, StringComparison.Ordinal);
    }

    /// <summary>
    /// The size limit applies to the page together with one hour of chart data. The lists that the page loads from the
    /// API do not count.
    /// </summary>
    [Fact]
    public async Task Total_page_size_is_at_most_100_KB()
    {
        const int MaxBytes = 100_000;
        string[] loadedPaths =
        [
            "/",
            "api.js",
            .. ResourceReferenceRegex()
                .Matches((await _api.GetAsync("/")).BodyText)
                .Select(match => match.Groups["path"].Value)
                .Where(path =>
                    path.Contains('.', StringComparison.Ordinal) && !path.Contains('/', StringComparison.Ordinal)
                )
                .Distinct(),
        ];
        var bytes = MetricsHistoryTests.MaxResponseBytes;
        foreach (var path in loadedPaths)
        {
            bytes += (await _api.GetAsync(path)).BodyText.Length;
        }

        Assert.Equal(6, loadedPaths.Length);
        Assert.InRange(bytes, 10_000, MaxBytes);
    }

    [Fact]
    public async Task Returns_304_for_a_matching_ETag()
    {
        var first = await _api.GetAsync("/status.js");
        var second = await _api.SendAsync("GET", "/status.js", headers: ("If-None-Match", first.GetHeader("ETag")!));
        Assert.Equal((HttpStatusCode.NotModified, ""), (second.Status, second.BodyText));
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Page_has_no_horizontal_overflow_at_phone_width()
    {
        const string ChromiumPath = "/usr/bin/chromium";
        Prerequisite.Require(File.Exists(ChromiumPath), "the package chromium");
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(
            folder["phone.html"],
            await CreatePhoneWidthTestHtmlAsync(),
            TestContext.Current.CancellationToken
        );
        string[] options =
        [
            "--headless",
            "--no-sandbox",
            $"--user-data-dir={folder["profile"]}",
            "--virtual-time-budget=10000",
            "--dump-dom",
        ];
        var result = await TestChildProcess.RunAsync(folder.Path, ChromiumPath, [.. options, folder["phone.html"]]);
        Assert.EndsWith(
            "<title>overflowing: none</title>",
            Assert.Single(result.OutputLines, line => line.Contains("<title>", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// Creates a document that shows the status page 360 pixels wide with very large values. The document's title lists
    /// the elements that overflow.
    /// </summary>
    private async Task<string> CreatePhoneWidthTestHtmlAsync()
    {
        const string FakeFetchScript = """
            const members = [1, 2, 3].map(id => ({ id, role: 'unreachable', applied: 12345678901, address: '192.168.100.100:65535' }));
            const sequences = [{ name: 'n'.repeat(200), last: 1, step: 1 }, { name: 'a', last: 9007199254740991, step: 1000000000 }];
            const [rates, latencies] = [Array(360).fill(123456.78), Array(360).fill(12345.67)];
            const series = { intervalMs: 10000, ids: rates, messages: rates, p50Ms: latencies, p99Ms: latencies, leader: rates.map((_, index) => index % 256) };
            window.fetch = async path => ({ ok: true, json: async () => ({ 'v1/cluster': { leader: 1, term: 1, members, backend: { name: 'raft', endpoints: [], healthy: true } }, 'status.json': series })[path] ?? { sequences } });
            """;
        var (page, style) = ((await _api.GetAsync("/")).BodyText, (await _api.GetAsync("/status.css")).BodyText);
        var (script, charts) = (
            await GetScriptWithInlinedImportAsync("/status.js"),
            await GetScriptWithInlinedImportAsync("/charts.js")
        );
        page = page.Replace(
                """<link rel="stylesheet" href="status.css">""",
                $"<style>{style}</style>",
                StringComparison.Ordinal
            )
            .Replace(
                """<script type="module" src="status.js"></script>""",
                $"<script>{FakeFetchScript}</script><script type=\"module\">{script}</script>",
                StringComparison.Ordinal
            )
            .Replace(
                """<script type="module" src="charts.js"></script>""",
                $"<script type=\"module\">{charts}</script>",
                StringComparison.Ordinal
            );
        return $$"""
            <!doctype html>
            <title>loading</title>
            <iframe width="360" height="3000" frameborder="0" srcdoc="{{WebUtility.HtmlEncode(page)}}"></iframe>
            <script>
              const checkOverflow = () => {
                const page = frames[0].document;
                const overflowing = [...page.querySelectorAll('html, section, td, figure')].filter(element => element.scrollWidth > element.clientWidth);
                document.title = page.querySelector('.sequences td') && page.querySelectorAll('svg[aria-label]').length === 4 ? `overflowing: ${overflowing.map(element => `${element.tagName} ${element.scrollWidth}`).join() || 'none'}` : 'loading';
                setTimeout(checkOverflow, 20);
              };
              checkOverflow();
            </script>
            """;
    }

    /// <summary>Returns a script that imports api.js from a data URL, because the test page is a local file.</summary>
    private async Task<string> GetScriptWithInlinedImportAsync(string path)
    {
        var module = Convert.ToBase64String(Encoding.UTF8.GetBytes((await _api.GetAsync("/api.js")).BodyText));
        var script = (await _api.GetAsync(path)).BodyText;
        return script.Replace("./api.js", $"data:text/javascript;base64,{module}", StringComparison.Ordinal);
    }

    [GeneratedRegex(
        """(href|src)="(?<path>[^"]+)" """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace,
        matchTimeoutMilliseconds: RegexDefaults.TimeoutMs
    )]
    private static partial Regex ResourceReferenceRegex();
}
