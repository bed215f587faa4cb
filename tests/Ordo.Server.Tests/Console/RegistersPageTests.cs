using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.WebConsole;

/// <summary>The page of the registers, as Chromium shows it.</summary>
[Tier(TestTier.Integration)]
public sealed class RegistersPageTests(OneListeningMember member) : IClassFixture<OneListeningMember>
{
    private const string Chromium = "/usr/bin/chromium";

    private readonly Api _api = member.Api;

    [Fact]
    public async Task The_page_shows_what_became_of_each_number()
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
        var newest = await ShownAsync("/registers?name=invoices", "INV-2026-150");
        Assert.Contains("&lt;b&gt;jam&lt;/b&gt;", newest, StringComparison.Ordinal);
        Assert.DoesNotContain("<td>INV-2026-050</td>", newest, StringComparison.Ordinal);
        Assert.Contains(
            "<td>INV-2026-050</td>",
            await ShownAsync("/registers?name=invoices&period=2026&to=50", "INV-2026-050"),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(
            "<td>INV-2026-150</td>",
            await ShownAsync("/registers?name=invoices&number=INV-2026-007", "<td>INV-2026-007</td>"),
            StringComparison.Ordinal
        );
        await ShownAsync("/registers?name=invoices&number=9999", "has given no number '9999'");
    }

    /// <summary>The page once this is on it.</summary>
    private async Task<string> ShownAsync(string path, string expected)
    {
        Prerequisite.Require(File.Exists(Chromium), "the package chromium");
        using var folder = new TemporaryFolder();
        string[] options =
        [
            "--headless",
            "--no-sandbox",
            $"--user-data-dir={folder["profile"]}",
            "--virtual-time-budget=10000",
            "--dump-dom",
        ];
        var shown = string.Join(
            '\n',
            (
                await RunningProgram.RunAsync(
                    folder.Path,
                    Chromium,
                    [.. options, new Uri(_api.Address, path).ToString()]
                )
            ).Output
        );
        Assert.Contains(expected, shown, StringComparison.Ordinal);
        return shown;
    }
}
