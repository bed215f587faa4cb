using System.Net;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

/// <summary>Numbers as people print them, over HTTP.</summary>
public sealed class RegisterTests(OneMember member) : IClassFixture<OneMember>
{
    private readonly Api _api = member.Api;

    [Fact]
    public async Task A_document_gets_the_number_of_its_year_and_the_date_that_it_must_bear()
    {
        var created = await _api.PutAsync(
            "/v1/sequences/invoices",
            """{"format":"INV-{yyyy}-{id:00000}","period":"year","yearBegins":"07-01"}"""
        );
        Assert.Equal(
            (
                HttpStatusCode.Created,
                """{"name":"invoices","last":0,"step":1,"keyRetentionMs":604800000,"format":"INV-{yyyy}-{id:00000}","period":"year","yearBegins":"07-01","chronological":false,"formats":[{"from":null,"format":"INV-{yyyy}-{id:00000}"}],"periods":[]}"""
            ),
            (created.Status, created.Text)
        );
        Assert.Equal(
            """{"name":"invoices","first":1,"last":1,"text":"INV-2026-00001","date":"2026-12-31"}""",
            (await _api.PostAsync("/v1/sequences/invoices/next?date=2026-12-31")).Text
        );
        Assert.Equal(
            """{"name":"invoices","first":2,"last":3,"text":"INV-2026-00002","texts":["INV-2026-00002","INV-2026-00003"],"date":"2027-06-30"}""",
            (await NextAsync("""{"date":"2027-06-30","count":2}""")).Text
        );
        var periods = (await _api.GetAsync("/v1/sequences/invoices")).Json["periods"]!;
        Assert.Equal(
            """[{"period":"2026","start":1,"last":3,"lastText":"INV-2026-00003","keptFrom":1,"voids":0,"closed":null}]""",
            periods.ToJsonString()
        );
    }

    [Theory]
    [InlineData("", HttpStatusCode.BadRequest, "date-missing")]
    [InlineData("""{"date":"2026-02-30"}""", HttpStatusCode.BadRequest, "invalid")]
    [InlineData("""{"date":"31.12.2026"}""", HttpStatusCode.BadRequest, "invalid")]
    [InlineData("""{"date":"1999-12-31"}""", HttpStatusCode.BadRequest, "invalid")]
    [InlineData("""{"date":"2026-12-31","count":1001}""", HttpStatusCode.BadRequest, "invalid")]
    public async Task A_request_that_says_no_sound_date_is_refused(string body, HttpStatusCode status, string code)
    {
        await CreateAsync("dated");
        var answer = await NextAsync(body, "dated");
        Assert.Equal((status, code), (answer.Status, answer.Code));
    }

    [Fact]
    public async Task A_void_number_is_told_with_its_reason_and_its_key_gets_nothing_any_more()
    {
        await CreateAsync("voided");
        await NextAsync("""{"date":"2026-12-31","key":"order-1"}""", "voided");
        Assert.Equal("""{"name":"voided","number":"V-2026-1","id":1}""", (await VoidAsync("1")).Text);
        Assert.Equal((HttpStatusCode.Conflict, "void"), Told(await VoidAsync("\"V-2026-1\"")));
        Assert.Equal((HttpStatusCode.NotFound, "no-number"), Told(await VoidAsync("\"V-2026-2\"")));
        Assert.Equal(
            (HttpStatusCode.Conflict, "void"),
            Told(await NextAsync("""{"date":"2026-12-31","key":"order-1"}""", "voided"))
        );
        var number = (await _api.GetAsync("/v1/sequences/voided/register?number=V-2026-1")).Json["numbers"]![0]!;
        Assert.Equal(("order-1", "no, \"paid\""), ((string?)number["key"], (string?)number["reason"]));
        var table = await _api.SendAsync(
            "GET",
            "/v1/sequences/voided/register?from=2026-12-01&to=1",
            headers: ("Accept", "text/csv")
        );
        Assert.Equal(("text/csv", 2), (table.Type, table.Text.TrimEnd().Split('\n').Length));
        Assert.EndsWith(",\"no, \"\"paid\"\"\"\n", table.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("equals", "=1+1")]
    [InlineData("plus", "+1")]
    [InlineData("minus", "-1")]
    [InlineData("at", "@SUM(A1)")]
    [InlineData("apostrophe", "'=1")]
    public async Task The_CSV_export_escapes_formulas_reversibly(string name, string text)
    {
        await CreateAsync(name);
        await NextAsync($$"""{"date":"2026-12-31","key":"{{text}}"}""", name);
        await _api.SendAsync("POST", $"/v1/sequences/{name}/void", $$"""{"number":1,"reason":"{{text}}"}""");

        var table = await _api.SendAsync("GET", $"/v1/sequences/{name}/register", headers: ("Accept", "text/csv"));
        var cells = table.Text.Split('\n')[1].Split(',');
        Assert.Equal(($"'{text}", $"'{text}"), (cells[5], cells[7]));
        Assert.Equal(text, StateMachine.SpreadsheetText.Unescape(cells[5]));
    }

    [Theory]
    [InlineData("x;=1+1", "x;'=1+1")]
    [InlineData("x; @A1;-1", "x;' @A1;'-1")]
    [InlineData("x;\"=1", "x;'\"=1")]
    [InlineData("x\t+1", "x\t'+1")]
    [InlineData("x\n=1", "x\n'=1")]
    [InlineData("\t=1", "'\t'=1")]
    [InlineData("x;'y", "x;''y")]
    [InlineData("a-b; it's 1+1;", "a-b; it's 1+1;")]
    public void A_formula_is_escaped_wherever_another_separator_would_start_a_cell(string text, string escaped)
    {
        Assert.Equal(escaped, StateMachine.SpreadsheetText.Escape(text));
        Assert.Equal(text, StateMachine.SpreadsheetText.Unescape(escaped));
    }

    [Fact]
    public async Task A_register_can_be_read_after_its_periods_skipped_to_very_large_numbers()
    {
        const string path = "/v1/sequences/large";
        await CreateAsync("large");
        await NextAsync("""{"date":"2026-12-31"}""", "large");
        await NextAsync("""{"date":"2027-12-31"}""", "large");
        var position = (await _api.GetAsync($"{path}/register")).Header("Ordo-Position");
        await _api.SendAsync("POST", $"{path}/archive", $$"""{"position":{{position}}}""");
        const long last = long.MaxValue - 5;
        var released = await _api.SendAsync(
            "POST",
            $"{path}/release",
            $$"""{"above":["V-2026-{{last}}","V-2027-{{last}}"]}"""
        );

        Assert.True(released.Response.IsSuccessStatusCode, released.Text);
        Assert.Equal(HttpStatusCode.OK, (await _api.GetAsync($"{path}/register")).Status);
    }

    [Fact]
    public async Task An_archive_of_more_than_one_page_is_removed_and_nothing_that_came_later()
    {
        await CreateAsync("archived");
        await NextAsync("""{"date":"2026-12-31","count":1000}""", "archived");
        await NextAsync("""{"date":"2027-12-31","count":300}""", "archived");
        var read = await _api.GetAsync("/v1/sequences/archived/register");
        Assert.Equal(
            1300,
            read.Json["numbers"]!.AsArray().Select(number => (string?)number!["number"]).Distinct().Count()
        );
        await NextAsync("""{"date":"2026-12-31"}""", "archived");
        Assert.Equal(
            (HttpStatusCode.Conflict, "register-kept"),
            Told(await _api.DeleteAsync("/v1/sequences/archived"))
        );
        Assert.Equal(
            """{"removed":1300}""",
            (
                await _api.SendAsync(
                    "POST",
                    "/v1/sequences/archived/archive",
                    $$"""{"position":{{read.Header("Ordo-Position")}}}"""
                )
            ).Text
        );
        Assert.Equal(
            1001,
            (int)(await _api.GetAsync("/v1/sequences/archived/register")).Json["numbers"]!.AsArray().Single()!["id"]!
        );
    }

    [Fact]
    public async Task A_closed_period_says_when_it_was_closed()
    {
        await CreateAsync("closed");
        Assert.Equal(
            HttpStatusCode.NoContent,
            (await _api.PutAsync("/v1/sequences/closed/periods/2026", """{"closed":true}""")).Status
        );
        var refused = await NextAsync("""{"date":"2026-12-31"}""", "closed");
        Assert.Equal((HttpStatusCode.Conflict, "period-closed"), Told(refused));
        Assert.Contains(
            $"closed on {DateTime.UtcNow:yyyy-}",
            (string?)refused.Json["detail"],
            StringComparison.Ordinal
        );
        Assert.Equal(
            (HttpStatusCode.NotFound, "no-period"),
            Told(await _api.PutAsync("/v1/sequences/closed/periods/never", """{"closed":true}"""))
        );
    }

    [Theory]
    [InlineData("/v1/sequences/plain/register", "no-format")]
    [InlineData("/v1/sequences/nothing/register", "unknown-sequence")]
    [InlineData("/v1/sequences/plain/register?from=x", "invalid")]
    [InlineData("/v1/sequences/plain/register?number=1", "no-format")]
    public async Task What_has_no_register_says_so(string path, string code)
    {
        await _api.PutAsync("/v1/sequences/plain", "{}");
        Assert.Equal(code, (await _api.GetAsync(path)).Code);
    }

    [Theory]
    [InlineData("""{"format":"INV-{yyyy}"}""", "needs {id}")]
    [InlineData("""{"format":"INV-{id}","period":"year"}""", "need {yyyy}")]
    [InlineData("""{"format":"INV-{id}","period":"week"}""", "year, month or day")]
    [InlineData("""{"format":"{yyyy}-{id}","period":"year","yearBegins":"02-29"}""", "29th of February")]
    [InlineData("""{"format":"{yyyy}-{id}","period":"year","starts":{"2026-12":5}}""", "'2026-12' is no period")]
    [InlineData("""{"format":"{id}","step":10}""", "leave out step")]
    [InlineData("""{"period":"year"}""", "need a format")]
    public async Task A_format_that_will_not_do_is_refused_in_one_line(string body, string says)
    {
        var answer = await _api.PutAsync("/v1/sequences/formats", body);
        Assert.Equal(HttpStatusCode.BadRequest, answer.Status);
        Assert.Contains(says, (string?)answer.Json["detail"], StringComparison.Ordinal);
    }

    private Task<Answer> CreateAsync(string name) =>
        _api.PutAsync($"/v1/sequences/{name}", """{"format":"V-{yyyy}-{id}","period":"year"}""");

    private Task<Answer> NextAsync(string body, string name = "invoices") =>
        _api.SendAsync("POST", $"/v1/sequences/{name}/next", body);

    private Task<Answer> VoidAsync(string number) =>
        _api.SendAsync("POST", "/v1/sequences/voided/void", $$"""{"number":{{number}},"reason":"no, \"paid\""}""");

    private static (HttpStatusCode Status, string? Code) Told(Answer answer) => (answer.Status, answer.Code);
}
