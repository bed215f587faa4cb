using System.Text.RegularExpressions;
using Ordo.Browser;
using static Microsoft.Playwright.Assertions;

namespace Ordo.EndToEnd.Tests.WebConsole;

/// <summary>Tests the console's dialogs, search and report on a register with numbers in 2025 and 2026.</summary>
[Part(TestPart.Variants)]
public sealed partial class ConsoleRegisterTests(ChromiumFixture chromium, SharedMember shared)
    : ConsoleTest(chromium, shared)
{
    private readonly string _name = SharedMember.CreateUniqueName();

    private string Sequence => $"sequences/{_name}";

    [GeneratedRegex(@"[\s:]+")]
    private static partial Regex Separators { get; }

    [Fact]
    public async Task A_dialog_that_fails_saves_nothing_and_its_error_uses_the_labels()
    {
        await CreateRegisterAsync();
        await using var console = await OpenAsync(Sequence);
        var before = (await CallAsync($"GET {Sequence}")).BodyJson.GetRawText();
        await console.Button("Edit key retention").ClickAsync();
        await Expect(console.Dialog.Locator("input")).ToHaveCountAsync(1);
        await console.SubmitAsync(("Key retention", "9999 days"));
        await console.RejectsAsync("30 days");
        Assert.Equal(before, (await CallAsync($"GET {Sequence}")).BodyJson.GetRawText());

        await console.GoToAsync("sequences");
        await console.Button("Create sequence").ClickAsync();
        await console.SubmitAsync(("Name", $"{_name}.2"), ("Maximum length", "0"));
        await console.RejectsAsync("“Maximum length” need a format");
        await console.SubmitAsync(("Format", "A{id}"));
        await console.RejectsAsync("Maximum length: invalid value 0.");
    }

    [Fact]
    public async Task Report_is_that_of_the_CLI_even_for_a_trimmed_year()
    {
        await CreateRegisterAsync();
        await CallAsync($"POST {Sequence}/periods/2025/close");
        await CallAsync($"POST {Sequence}/void", """{"number":"Inv-Ber-2025-1","reason":"Typo"}""");
        await using var console = await OpenAsync(Sequence);
        await AssertSameReportAsync("2026");
        await Expect(console.Card("Exceptions among the numbers")).Not.ToContainTextAsync("2025");
        await Expect(console.Card("Exceptions in all periods (purges, and changes after closing)"))
            .ToContainTextAsync("Voided Inv-Ber-2025-1");

        await CallAsync($"POST {Sequence}/trim", """{"throughPeriod":"2025"}""");
        await AssertSameReportAsync("2025");
        await Expect(console.Card("Changes to the sequence, in all periods")).ToContainTextAsync("Typo");

        async Task AssertSameReportAsync(string period)
        {
            await console.GoToAsync($"{Sequence}/report?period={period}");
            await console.Page.ReloadAsync();

            // The text is read at the moment of printing, so all of it must have arrived by then.
            await console.Page.EvaluateAsync("() => { print = () => (window.paper = document.body.innerText); }");
            await console.Button("Print").ClickAsync();
            var paper = Separators.Replace(await console.Page.EvaluateAsync<string>("paper"), " ");
            var report = await RunShellAsync($"ordo seq report {_name} --period {period} --server {Address}");
            Assert.DoesNotContain("Loading", paper, StringComparison.Ordinal);
            Assert.All(report.Split('\n'), line =>
                Assert.Contains(Separators.Replace(line, " ").Trim(), paper, StringComparison.Ordinal)
            );
        }
    }

    [Fact]
    public async Task A_change_in_a_closed_year_needs_a_warning_first()
    {
        const string Number = "Inv-Ber-2025-1";
        const string Warning = "The period 2025 is closed";
        await CreateRegisterAsync();
        await using var console = await OpenAsync($"{Sequence}/register");
        await console.Button($"Void {Number}").ClickAsync();
        await CallAsync($"POST {Sequence}/periods/2025/close");
        await console.SubmitAsync(("Reason", "Typo"), ("confirm", Number));
        await Expect(console.Dialog).ToContainTextAsync(Warning);
        var entries = (await CallAsync($"GET {Sequence}/register?voided=true")).BodyJson.GetProperty("entries");
        Assert.Equal(0, entries.GetArrayLength());
        await console.SubmitAsync(("confirm", Number));
        await console.ShowsAsync(": Typo");

        await console.GoToAsync(Sequence);
        await console.Button("Advance").ClickAsync();
        await console.SubmitAsync(("Continue after", "Inv-Ber-2025-9"), ("Reason", "Import"));
        await Expect(console.Dialog).ToContainTextAsync(Warning);
    }

    [Fact]
    public async Task Search_ignores_case_and_says_why_a_number_is_missing()
    {
        await CreateRegisterAsync();
        await CallAsync($"POST {Sequence}/periods/2025/close");
        await CallAsync($"POST {Sequence}/trim", """{"throughPeriod":"2025"}""");
        await using var console = await OpenAsync($"{Sequence}/register?search=inv-ber-2026-1");
        await console.ListsAsync("Inv-Ber-2026-1");
        await console.Main.GetByLabel("Status").SelectOptionAsync("void");
        await console.ShowsAsync("Inv-Ber-2026-1 exists, but the filters hide it");
        await console.SearchAsync("inv-ber-2025-1");
        await console.ShowsAsync("was trimmed, so the cluster can no longer show");
        await console.SearchAsync("77");
        await console.ShowsAsync("through the period 2025 were trimmed");
    }

    [Theory]
    [InlineData("", "{}", "2")]
    [InlineData("-a:", """{"format":"{series}/{id}"}""", "A/2")]
    public async Task Commands_for_the_next_number_work_as_shown(string prefix, string settings, string second)
    {
        await CallAsync($"PUT sequences/{prefix}{_name}", settings);
        await using var console = await OpenAsync($"sequences/{prefix}{_name}");
        var commands = console.Card("Request the next number").Locator("pre");

        Assert.Matches("\"first\":1,", await RunShellAsync(await commands.First.InnerTextAsync()));
        Assert.Equal(second, await RunShellAsync(await commands.Last.InnerTextAsync()));
    }

    private async Task CreateRegisterAsync()
    {
        await CallAsync($"PUT {Sequence}", """{"format":"Inv-{series}-{yyyy}-{id}","period":"year"}""");
        await CallAsync($"POST {Sequence}/next?date=2025-05-01&series=Ber");
        await CallAsync($"POST {Sequence}/next?date=2026-05-01&series=Ber");
    }
}
