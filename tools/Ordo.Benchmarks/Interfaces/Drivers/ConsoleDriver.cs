namespace Ordo.Benchmarks.Interfaces.Drivers;

/// <summary>The HTTP requests that the console's views send. The times include no rendering.</summary>
internal sealed class ConsoleDriver(BenchCluster cluster) : HttpDriver(cluster)
{
    private const int PageSize = Feature.ConsolePageSize;

    protected override Call? FindCall(string feature) =>
        feature switch
        {
            "publishing" => PublishAsync,
            "tree-writes" => UpdateNodeAsync,
            "sequences-view" => call => CountAsync($"sequences?contains={call.Name}&limit={PageSize}", "sequences"),
            "register-view" => ViewRegisterAsync,
            "tree-view" => ViewNodeAsync,
            "exports" => call => CountCsvRowsAsync($"sequences/{call.Name}/register"),
            "reports" => ViewReportAsync,
            "checks" or "backups" => base.FindCall(feature),
            _ => null,
        };

    private Task<long> PublishAsync(Request call)
    {
        var body = new
        {
            messages = new[] { new { data = call.Input } },
            idempotencyKey = call.Input[^32..],
            mustExist = true,
        };
        return WriteAsync($"topics/{call.Name}/publish", body);
    }

    /// <remarks>The console also checks the version, which concurrent callers could not know.</remarks>
    private async Task<long> UpdateNodeAsync(Request call)
    {
        var operation = new { update = new { path = call.Path, data = call.Input } };
        var response = await SendAsync(HttpMethod.Post, "tree/commit", new { operations = new[] { operation } });
        return GetVersion(response.GetProperty("results")[0]);
    }

    /// <remarks>The view requests one more entry, to learn whether another page follows.</remarks>
    private async Task<long> ViewRegisterAsync(Request call)
    {
        await GetAsync($"sequences/{call.Name}");
        return await CountAsync($"sequences/{call.Name}/register?descending=true&limit={PageSize + 1}", "entries") - 1;
    }

    private async Task<long> ViewReportAsync(Request call)
    {
        var report = await GetAsync($"sequences/{call.Name}/periods/{Fixtures.Period}/report");
        return report.GetProperty("sections")[1].GetProperty("rows").GetArrayLength();
    }

    private async Task<long> ViewNodeAsync(Request call)
    {
        await GetAsync($"nodes{call.Path}");
        return await CountAsync($"tree/children{call.Path}?limit={PageSize}", "children");
    }
}
