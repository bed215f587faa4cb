using System.Net;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

/// <summary>Tests the HTTP endpoints for document numbers and their registers.</summary>
public sealed class NumberRegisterEndpointsTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Issues_formatted_numbers_in_the_fiscal_year_of_the_document_date()
    {
        var created = await _api.PutAsync(
            "/v1/sequences/invoices",
            """{"format":"INV-{yyyy}-{id:00000}","period":"year","yearStart":"07-01"}"""
        );
        Assert.Equal(HttpStatusCode.Created, created.Status);
        Assert.Equal(
            """{"period":"year","yearStart":"07-01","chronological":false,"formats":[{"format":"INV-{yyyy}-{id:00000}"}],"periods":[],"omittedPeriodCount":0}""",
            created.BodyJson["register"]!.ToJsonString()
        );
        Assert.Equal(
            """{"name":"invoices","first":1,"last":1,"number":"INV-2026-00001","numbers":["INV-2026-00001"],"date":"2026-12-31"}""",
            (await _api.PostAsync("/v1/sequences/invoices/next?date=2026-12-31")).BodyText
        );
        Assert.Equal(
            """{"name":"invoices","first":2,"last":3,"number":"INV-2026-00002","numbers":["INV-2026-00002","INV-2026-00003"],"date":"2027-06-30"}""",
            (await PostNextNumberAsync("""{"date":"2027-06-30","count":2}""")).BodyText
        );
        var register = (await _api.GetAsync("/v1/sequences/invoices")).BodyJson["register"]!;
        Assert.Equal(
            """[{"name":"2026","start":1,"lastId":3,"lastNumber":"INV-2026-00003","trimmed":false,"voidedCount":0,"firstNumber":"INV-2026-00001","issuedCount":3,"skippedCount":0,"restoredCount":0}]""",
            register["periods"]!.ToJsonString()
        );
    }

    [Fact]
    public async Task Check_accepts_a_file_up_to_its_limit_and_needs_a_register()
    {
        const int limit = Features.UploadedFileCheck.MaxFileMebibytes * 1024 * 1024;
        await _api.PutAsync("/v1/sequences/checked", """{"format":"R-{id}"}""");
        await _api.PostAsync("/v1/sequences/checked/next?date=2026-12-31");
        await _api.PostAsync("/v1/sequences/plain-ids/next");
        var file = "R-1".PadRight(limit, '\n');

        Assert.Equal(0, (int)(await CheckAsync("checked", file)).BodyJson["differenceCount"]!);
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, (await CheckAsync("checked", $"{file}\n")).Status);
        Assert.Equal("format-mismatch", (await CheckAsync("plain-ids", "1\n")).ErrorCode);
        Assert.Equal("sequence-not-found", (await CheckAsync("absent", "1\n")).ErrorCode);

        Task<TestHttpResponse> CheckAsync(string name, string body) =>
            _api.SendAsync("POST", $"/v1/sequences/{name}/register/check", body, "text/csv");
    }

    [Theory]
    [InlineData("", HttpStatusCode.BadRequest, "format-mismatch")]
    [InlineData("""{"date":"2026-02-30"}""", HttpStatusCode.BadRequest, "invalid")]
    [InlineData("""{"date":"31.12.2026"}""", HttpStatusCode.BadRequest, "invalid")]
    [InlineData("""{"date":"1999-12-31"}""", HttpStatusCode.BadRequest, "invalid")]
    [InlineData("""{"date":"2026-12-31","count":1001}""", HttpStatusCode.BadRequest, "invalid")]
    public async Task Rejects_a_missing_or_invalid_date_or_an_excessive_count(
        string body,
        HttpStatusCode status,
        string code
    )
    {
        await CreateFormattedSequenceAsync("dated");
        var response = await PostNextNumberAsync(body, "dated");
        Assert.Equal((status, code), (response.Status, response.ErrorCode));
    }

    [Fact]
    public async Task Key_with_another_date_is_rejected_with_the_stored_number_and_date()
    {
        await CreateFormattedSequenceAsync("redated");
        await PostNextNumberAsync("""{"date":"2026-12-28","idempotencyKey":"order-1"}""", "redated");

        var response = await PostNextNumberAsync("""{"date":"2026-12-31","idempotencyKey":"order-1"}""", "redated");

        Assert.Equal((HttpStatusCode.UnprocessableEntity, "key-reused"), (response.Status, response.ErrorCode));
        var problem = response.BodyJson;
        Assert.Equal(("V-2026-1", "2026-12-28"), ((string?)problem["number"], (string?)problem["date"]));
        Assert.EndsWith(
            "repeat the original request with the date 2026-12-28. Only another document needs a new key.",
            (string?)problem["detail"],
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("reference", "2026-12-28", "A", 1, "r2")]
    [InlineData("series", "2026-12-28", "B", 1, "r1")]
    [InlineData("count", "2026-12-28", "A", 2, "r1")]
    [InlineData("date", "2026-12-29", "A", 1, "r1")]
    public async Task Reused_key_names_the_field_that_differs(
        string field,
        string date,
        string series,
        int count,
        string reference
    )
    {
        await _api.PutAsync($"/v1/sequences/{field}", """{"format":"{series}/{id}"}""");
        await PostNextNumberAsync(
            """{"date":"2026-12-28","series":"A","reference":"r1","idempotencyKey":"k"}""",
            field
        );

        var response = await PostNextNumberAsync(
            $$"""
            {"date":"{{date}}","series":"{{series}}","count":{{count}},"reference":"{{reference}}","idempotencyKey":"k"}
            """,
            field
        );

        var detail = (string)response.BodyJson["detail"]!;
        Assert.Contains($"has another {field}", detail, StringComparison.Ordinal);
        Assert.Equal(field == "date", detail.Contains("with the date", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Voided_number_is_listed_with_its_reason()
    {
        await CreateFormattedSequenceAsync("voided");
        await PostNextNumberAsync("""{"date":"2026-12-31","idempotencyKey":"order-1"}""", "voided");
        Assert.Equal(
            """{"name":"voided","number":"V-2026-1","id":1}""",
            (await VoidNumberAsync("\"V-2026-1\"")).BodyText
        );
        var number = (await _api.GetAsync("/v1/sequences/voided/register?number=V-2026-1")).BodyJson["entries"]![0]!;
        Assert.Equal(("order-1", "no, \"paid\""), ((string?)number["idempotencyKey"], (string?)number["voidReason"]));
        var csv = await _api.SendAsync(
            "GET",
            "/v1/sequences/voided/register?fromDate=2026-12-01&toId=1",
            headers: ("Accept", "text/csv")
        );
        Assert.Equal(("text/csv", 2), (csv.MediaType, csv.BodyText.TrimEnd().Split('\n').Length));
        Assert.EndsWith(",\"no, \"\"paid\"\"\",void,,,,,,,\n", csv.BodyText, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Series_can_be_previewed_issued_and_exported_for_Excel()
    {
        const string path = "/v1/sequences/weekly";
        const string expected =
            """{"name":"weekly","first":1,"last":1,"number":"A-2653-1","numbers":["A-2653-1"],"date":"2027-01-01","series":"A"}""";
        var created = await _api.PutAsync(
            path,
            """{"format":"{series}-{yy}{ww}-{id}","period":"week","maxLength":8}"""
        );
        Assert.Equal(8, (int?)created.BodyJson["register"]!["maxLength"]);
        Assert.Equal(expected, (await _api.GetAsync($"{path}/preview?date=2027-01-01&series=A")).BodyText);
        Assert.Equal(
            expected,
            (await PostNextNumberAsync("""{"date":"2027-01-01","series":"A"}""", "weekly")).BodyText
        );
        Assert.Equal(HttpStatusCode.OK, (await _api.PostAsync($"{path}/next?date=2027-01-01&series=B")).Status);
        Assert.Equal("invalid", (await _api.PostAsync($"{path}/next?date=2027-01-01&series=%C3%84")).ErrorCode);
        Assert.Equal("invalid", (await _api.PostAsync("/v1/sequences/undated/next?series=A")).ErrorCode);
        await _api.SendAsync("POST", $"{path}/void", """{"number":"A-2653-1","reason":"a;b,=1"}""");

        var csv = await _api.GetAsync($"{path}/register?series=A&bom=true&semicolons=true");
        var bytes = await csv.RawResponse.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken);
        Assert.Equal("\uFEFFnumber;"u8.ToArray(), bytes[..10]);
        Assert.Matches("voidedBySubject\nA-2653-1;2026-W53;1;2027-01-01;.*;\"a;b,'=1\";void;;;;;;;\n$", csv.BodyText);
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
        Assert.Equal(escaped, StateMachine.CsvFormulaEscaper.Escape(text));
        Assert.Equal(text, StateMachine.CsvFormulaEscaper.Unescape(escaped));
    }

    [Fact]
    public async Task A_register_can_be_read_after_its_periods_skipped_to_very_large_numbers()
    {
        const string path = "/v1/sequences/large";
        await CreateFormattedSequenceAsync("large");
        const long last = long.MaxValue - 5;
        foreach (var year in new[] { 2026, 2027 })
        {
            var advanced = await _api.SendAsync(
                "POST",
                $"{path}/advance",
                $$"""{"afterNumber":"V-{{year}}-{{last}}"}"""
            );
            Assert.Equal($"V-{year}-{last + 1}", (string?)advanced.BodyJson["next"]);
            await PostNextNumberAsync($$"""{"date":"{{year}}-12-31"}""", "large");
        }

        Assert.Equal(HttpStatusCode.OK, (await _api.GetAsync($"{path}/register")).Status);
    }

    [Fact]
    public async Task Trim_deletes_a_closed_period_but_keeps_later_ones()
    {
        await CreateFormattedSequenceAsync("trimmed");
        await PostNextNumberAsync("""{"date":"2026-12-31","count":1000}""", "trimmed");
        await PostNextNumberAsync("""{"date":"2027-12-31","count":300}""", "trimmed");
        var register = await _api.GetAsync("/v1/sequences/trimmed/register");
        Assert.Equal(
            1300,
            register.BodyJson["entries"]!.AsArray().Select(number => (string?)number!["number"]).Distinct().Count()
        );
        await PostNextNumberAsync("""{"date":"2026-12-31"}""", "trimmed");
        Assert.Equal(
            (HttpStatusCode.Conflict, "not-empty"),
            GetStatusAndErrorCode(await _api.DeleteAsync("/v1/sequences/trimmed"))
        );
        await _api.PostAsync("/v1/sequences/trimmed/periods/2026/close");
        var trimmed = await _api.PostAsync("/v1/sequences/trimmed/trim?throughPeriod=2026");
        Assert.Equal("""{"periodCount":1}""", trimmed.BodyText);
        Assert.Equal(300, (await _api.GetAsync("/v1/sequences/trimmed/register")).BodyJson["entries"]!.AsArray().Count);
        Assert.Equal("number-trimmed", (await _api.GetAsync("/v1/sequences/trimmed/register?period=2026")).ErrorCode);
        Assert.Equal("period-closed", (await PostNextNumberAsync("""{"date":"2025-12-31"}""", "trimmed")).ErrorCode);
    }

    [Fact]
    public async Task Closed_period_rejects_requests_and_reports_its_closing_date()
    {
        await CreateFormattedSequenceAsync("closed");
        Assert.Equal(
            HttpStatusCode.NoContent,
            (await _api.PostAsync("/v1/sequences/closed/periods/2026/close")).Status
        );
        var rejected = await PostNextNumberAsync("""{"date":"2026-12-31"}""", "closed");
        Assert.Equal((HttpStatusCode.Conflict, "period-closed"), GetStatusAndErrorCode(rejected));
        Assert.Contains(
            $"closed on {member.Clock.GetUtcNow():yyyy-}",
            (string?)rejected.BodyJson["detail"],
            StringComparison.Ordinal
        );
        Assert.Equal(
            (HttpStatusCode.NotFound, "not-found"),
            GetStatusAndErrorCode(await _api.PostAsync("/v1/sequences/closed/periods/never/close"))
        );
    }

    [Theory]
    [InlineData("/v1/sequences/plain/register", "format-mismatch")]
    [InlineData("/v1/sequences/nothing/register", "sequence-not-found")]
    [InlineData("/v1/sequences/plain/register?fromId=x", "invalid")]
    [InlineData("/v1/sequences/plain/register?number=1", "format-mismatch")]
    public async Task Register_read_reports_a_missing_register_or_invalid_query(string path, string code)
    {
        await _api.PutAsync("/v1/sequences/plain", "{}");
        Assert.Equal(code, (await _api.GetAsync(path)).ErrorCode);
    }

    [Theory]
    [InlineData("""{"format":"INV-{yyyy}"}""", "needs {id}")]
    [InlineData("""{"format":"INV-{id}","period":"year"}""", "needs {yyyy}")]
    [InlineData("""{"format":"INV-{id}","period":"hour"}""", "year, quarter, month, week, day")]
    [InlineData("""{"format":"{yyyy}-{id}","period":"year","yearStart":"02-29"}""", "29th of February")]
    [InlineData(
        """{"format":"{yyyy}-{id}","period":"year","periodStartIds":{"2026-12":5}}""",
        "Invalid period '2026-12'"
    )]
    [InlineData("""{"format":"{id}","step":10}""", "leave out step")]
    [InlineData("""{"period":"year"}""", "need a format")]
    public async Task Rejects_an_invalid_format_with_the_reason(string body, string expectedDetail)
    {
        var response = await _api.PutAsync("/v1/sequences/formats", body);
        Assert.Equal(HttpStatusCode.BadRequest, response.Status);
        Assert.Contains(expectedDetail, (string?)response.BodyJson["detail"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("POST", "/void", """{"number":261,"reason":"jam"}""")]
    [InlineData("POST", "/trim", """{"throughPeriod":""}""")]
    [InlineData("POST", "/void", """{"number":"261","id":261,"reason":"jam"}""")]
    [InlineData("POST", "/void", """{"reason":"jam"}""")]
    [InlineData("POST", "/advance", "{}")]
    [InlineData("POST", "/advance", """{"afterNumber":"261","afterId":261}""")]
    [InlineData("POST", "/advance", """{"afterNumber":261}""")]
    [InlineData("PATCH", "", """{"keyRetention":"1s","fromPeriod":"2027"}""")]
    public async Task Unclear_request_is_rejected(string method, string route, string body) =>
        Assert.Equal("invalid", (await _api.SendAsync(method, $"/v1/sequences/unclear{route}", body)).ErrorCode);

    [Theory]
    [InlineData("{}", "afterId", "afterNumber")]
    [InlineData("""{"format":"{yy}{id}","period":"year"}""", "afterNumber", "afterId")]
    public async Task Advance_does_not_confuse_IDs_and_document_numbers(string options, string right, string wrong)
    {
        var path = $"/v1/sequences/{right}";
        await _api.PutAsync(path, options);

        Assert.Equal("format-mismatch", (await _api.PostAsync($"{path}/advance?{wrong}=269")).ErrorCode);
        Assert.Equal("262", (string?)(await _api.PostAsync($"{path}/advance?{right}=261")).BodyJson["next"]);
    }

    private Task<TestHttpResponse> CreateFormattedSequenceAsync(string name) =>
        _api.PutAsync($"/v1/sequences/{name}", """{"format":"V-{yyyy}-{id}","period":"year"}""");

    private Task<TestHttpResponse> PostNextNumberAsync(string body, string name = "invoices") =>
        _api.SendAsync("POST", $"/v1/sequences/{name}/next", body);

    private Task<TestHttpResponse> VoidNumberAsync(string number) =>
        _api.SendAsync("POST", "/v1/sequences/voided/void", $$"""{"number":{{number}},"reason":"no, \"paid\""}""");

    private static (HttpStatusCode Status, string? Code) GetStatusAndErrorCode(TestHttpResponse response) =>
        (response.Status, response.ErrorCode);
}
