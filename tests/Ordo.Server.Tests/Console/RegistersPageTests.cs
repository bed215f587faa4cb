using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.WebConsole;

/// <summary>Tests the registers page in Chromium.</summary>
[Tier(TestTier.Integration)]
public sealed class RegistersPageTests(ListeningMemberFixture member) : IClassFixture<ListeningMemberFixture>
{
    private const string ChromiumPath = "/usr/bin/chromium";

    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Shows_issued_and_voided_numbers_with_paging_and_search()
    {
        await _api.PutAsync("/v1/sequences/invoices", """{"format":"INV-{yyyy}-{id:000}","period":"year"}""");
        await _api.SendAsync(
            "POST",
            "/v1/sequences/invoices/next",
            """{"date":"2026-12-31","count":150,"key":"order-1"}"""
        );
        await _api.SendAsync(
            "POST",
            "/v1/sequences/invoices/void",
            """{"number":"INV-2026-149","reason":"<b>jam</b>"}"""
        );
        var latestPage = await RenderAndAssertContainsAsync("/registers?name=invoices", "INV-2026-150");
        Assert.Contains("&lt;b&gt;jam&lt;/b&gt;", latestPage, StringComparison.Ordinal);
        Assert.DoesNotContain("<td>INV-2026-050</td>", latestPage, StringComparison.Ordinal);
        Assert.Contains(
            "<td>INV-2026-050</td>",
            await RenderAndAssertContainsAsync("/registers?name=invoices&period=2026&to=50", "INV-2026-050"),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(
            "<td>INV-2026-150</td>",
            await RenderAndAssertContainsAsync("/registers?name=invoices&number=INV-2026-007", "<td>INV-2026-007</td>"),
            StringComparison.Ordinal
        );
        await RenderAndAssertContainsAsync("/registers?name=invoices&number=9999", "has issued no number '9999'");
    }

    /// <summary>Renders a page, asserts that it contains the expected text, and returns its HTML.</summary>
    private async Task<string> RenderAndAssertContainsAsync(string path, string expected)
    {
        Prerequisite.Require(File.Exists(ChromiumPath), "the package chromium");
        using var folder = new TemporaryFolder();
        string[] options =
        [
            "--headless",
            "--no-sandbox",
            $"--user-data-dir={folder["profile"]}",
            "--virtual-time-budget=10000",
            "--dump-dom",
        ];
        var html = string.Join(
            '\n',
            (
                await TestChildProcess.RunAsync(
                    folder.Path,
                    ChromiumPath,
                    [.. options, new Uri(_api.BaseAddress, path).ToString()]
                )
            ).OutputLines
        );
        Assert.Contains(expected, html, StringComparison.Ordinal);
        return html;
    }
}
