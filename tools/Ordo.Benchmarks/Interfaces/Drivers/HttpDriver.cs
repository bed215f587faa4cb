using System.Net.Http.Json;
using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Interfaces.Drivers;

/// <summary>The HTTP API of the leader, with one HTTP/1.1 connection for each caller.</summary>
internal class HttpDriver(BenchCluster cluster) : TaskDriver(cluster.Inputs)
{
    private readonly HttpClient _http = cluster.CreateHttpClient();
    private readonly Lock _leaseLock = new();
    private Task<JsonElement>? _lease;

    protected override Call? FindCall(string feature) =>
        feature switch
        {
            "ids" => call => WriteAsync($"sequences/{call.Name}/next", body: null),
            "keys" => call => WriteAsync($"sequences/{call.Name}/next", new { idempotencyKey = call.Input }),
            "numbers" => call =>
                WriteAsync($"sequences/{call.Name}/next", new { idempotencyKey = call.Input, date = Fixtures.Date }),
            "publishing" => call =>
                WriteAsync($"topics/{call.Name}/publish", new { messages = new[] { new { data = call.Input } } }),
            "consuming" => ConsumeAsync,
            "locks" => LockAsync,
            "tree-reads" => async call => (await GetAsync($"nodes{call.Path}")).GetProperty("data").GetString()!.Length,
            "tree-writes" => async call =>
                GetVersion(await SendAsync(HttpMethod.Patch, $"nodes{call.Path}", new { data = call.Input })),
            "tree-own-writes" => async call =>
                GetVersion(await SendAsync(HttpMethod.Patch, $"nodes{call.OwnPath}", new { data = call.Input })),
            "tree-children" => call => CountAllAsync($"tree/children{call.Path}?limit=1000", "children"),
            "tree-descendants" => async call => await CountAsync($"tree/subtree{call.Path}", "nodes") - 1,
            "listings" => call => CountAllAsync($"sequences?prefix={call.Name}", "sequences"),
            "exports" => call => CountAsync($"sequences/{call.Name}/register", "entries"),
            "reports" => ReportAsync,
            "checks" => CheckAsync,
            "backups" => BackUpAsync,
            _ => null,
        };

    protected static long GetVersion(JsonElement node) =>
        node.GetProperty("metadata").GetProperty("version").GetInt64();

    protected Task<JsonElement> GetAsync(string path) => SendAsync(HttpMethod.Get, path, body: null);

    protected async Task<long> CountAsync(string path, string field) =>
        (await GetAsync(path)).GetProperty(field).GetArrayLength();

    /// <summary>Returns the first ID or offset of the response.</summary>
    protected async Task<long> WriteAsync(string path, object? body) =>
        (await SendAsync(HttpMethod.Post, path, body)).GetProperty("first").GetInt64();

    protected async Task<JsonElement> SendAsync(HttpMethod method, string path, object? body)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = body as HttpContent ?? (body is null ? null : JsonContent.Create(body));
        using var response = await _http.SendAsync(request);
        var bytes = await response.Content.ReadAsByteArrayAsync();
        if (!response.IsSuccessStatusCode)
        {
            throw new CommandException($"{method} {path} failed: {await response.Content.ReadAsStringAsync()}");
        }

        return bytes.Length == 0 ? default : JsonElement.Parse(bytes);
    }

    protected async Task<long> CountCsvRowsAsync(string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { { "Accept", "text/csv" } } };
        using var response = await _http.SendAsync(request);
        var csv = await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync();
        return csv.AsSpan().Count((byte)'\n') - 1;
    }

    private Task<long> CountAllAsync(string path, string field) =>
        CountPagedAsync(async after =>
        {
            var page = await GetAsync(after.Length == 0 ? path : $"{path}&after={after}");
            var nextAfter = page.TryGetProperty("nextAfter", out var next) ? next.GetString() : null;
            return (page.GetProperty(field).GetArrayLength(), nextAfter);
        });

    private async Task<long> ConsumeAsync(Request call)
    {
        var consumer = $"topics/{call.Name}/consumers/{call.Consumer}";
        await SendAsync(HttpMethod.Put, consumer, body: null);
        var offset = 0L;
        for (var count = 0; count < call.Size; )
        {
            var page = await GetAsync($"{consumer}/messages");
            await SendAsync(HttpMethod.Post, $"{consumer}/acknowledge", new { ackId = page.GetProperty("ackId") });
            var messages = page.GetProperty("messages");
            count += messages.GetArrayLength();
            offset = messages.EnumerateArray().Last().GetProperty("offset").GetInt64();
        }

        return offset;
    }

    private async Task<long> LockAsync(Request call)
    {
        lock (_leaseLock)
        {
            _lease ??= SendAsync(HttpMethod.Post, "leases", new { ttl = "1h" });
        }

        var body = new { leaseId = (await _lease).GetProperty("id") };
        var grant = await SendAsync(HttpMethod.Post, $"locks/{call.LockName}/acquire?int64=number", body);
        await SendAsync(HttpMethod.Post, $"locks/{call.LockName}/release", body);
        return grant.GetProperty("token").GetInt64();
    }

    /// <summary>Sends the requests of the console's view <c>report.js</c>.</summary>
    private async Task<long> ReportAsync(Request call)
    {
        var position = (await GetAsync($"sequences/{call.Name}/periods/{Fixtures.Period}")).GetProperty("position");
        var query = $"period={Fixtures.Period}&exceptions=true&position={position}&limit=1000";
        var voids = await CountAllAsync($"sequences/{call.Name}/register?{query}", "entries");
        var audit = $"audit?name={call.Name}&descending=true&limit=1000&actionPrefix=";
        await Task.WhenAll(CountAllAsync($"{audit}sequence.", "records"), CountAllAsync($"{audit}number.", "records"));
        return voids;
    }

    private async Task<long> CheckAsync(Request call)
    {
        using var file = new ByteArrayContent(await File.ReadAllBytesAsync(cluster.GetFile(call.Name)));
        var check = await SendAsync(HttpMethod.Post, $"sequences/{call.Name}/register/check", file);
        return check.GetProperty("differenceCount").GetInt64() == 0 ? check.GetProperty("entryCount").GetInt64() : 0;
    }

    private async Task<long> BackUpAsync(Request call)
    {
        await using var file = File.Create(cluster.GetFile(call.Name));
        await using var backup = await _http.GetStreamAsync(new Uri("cluster/backup", UriKind.Relative));
        await backup.CopyToAsync(file);
        return file.Length;
    }
}
