using System.Globalization;
using System.Net;
using System.Text;

namespace Ordo.Classics.Tests.Primary;

/// <summary>The checks of specs/s02 §9, by clients that share nothing with Ordo.</summary>
[Tier(TestTier.Integration)]
public sealed class PrimaryTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    // The ports for clients lie 1000 above those on which the servers reach each other.
    private readonly int _client = FreePorts.RangeWithTwins(4, distance: 1000);

    [Fact]
    public async Task Two_hundred_concurrent_calls_over_three_servers_get_each_id_once_and_every_server_ends_with_the_last()
    {
        await using var servers = await StartAsync();
        var answers = await AskAsync(calls: 10, [.. Enumerable.Range(0, 20).Select(client => _client + (client % 3))]);
        Assert.Equal(Enumerable.Range(1, 200), answers.Select(answer => answer.Id).Order());

        foreach (var server in Enumerable.Range(1, 3))
        {
            await servers.LineAsync(line =>
                line.EndsWith($"Updated id from 199 to 200 on server {server}", StringComparison.Ordinal)
            );
            Assert.Equal(
                Enumerable.Range(1, 200).Select(id => $"Updated id from {id - 1} to {id} on server {server}"),
                servers
                    .Output.Select(MessageOf)
                    .Where(line =>
                        line.StartsWith("Updated", StringComparison.Ordinal)
                        && line.EndsWith($" on server {server}", StringComparison.Ordinal)
                    )
            );
        }
    }

    [Fact]
    public async Task One_connection_sees_increasing_ids_also_after_all_servers_were_killed()
    {
        await using (await StartAsync())
        {
            Assert.Equal([1, 2, 3], (await AskAsync(3, _client + 1)).Select(answer => answer.Id));
        }

        await using var again = await StartAsync();
        Assert.Equal([4, 5, 6], (await AskAsync(3, _client)).Select(answer => answer.Id));
        var client = await RunningProgram.RunOrdoAsync(
            _folder.Path,
            "classic",
            "primary",
            "client",
            "127.0.0.1",
            $"{_client + 2}"
        );
        Assert.Equal(["Current ID is : 7 "], client.Succeeded());
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task Each_server_gives_the_command_line_client_the_next_id()
    {
        await using var servers = await StartAsync();
        for (var server = 0; server < 3; server++)
        {
            var client = await RunningProgram.RunOrdoAsync(
                _folder.Path,
                "classic",
                "primary",
                "client",
                "127.0.0.1",
                $"{_client + server}"
            );
            Assert.Equal([$"Current ID is : {server + 1} "], client.Succeeded());
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Any_server_can_be_killed_under_load_and_started_again(int killed)
    {
        await using var servers = await StartAsync("--processes");
        var clients = AskAsync(
            calls: 100,
            [.. Enumerable.Range(0, 6).Select(client => _client + (client % 2 == 0 ? killed % 3 : (killed + 1) % 3))]
        );
        await servers.LineAsync(line => line.Contains(" to 50 on server", StringComparison.Ordinal));
        Signals.KillProcess(
            Signals
                .DescendantsOf(servers.Id)
                .Single(child =>
                    Signals.CommandOf(child).Contains($" primary server {killed} ", StringComparison.Ordinal)
                )
        );
        var again = await servers.ErrorAsync(line => line.Contains("this starts it again", StringComparison.Ordinal));
        var ids = (await clients).Select(answer => answer.Id).Where(id => id > 0).ToList();
        Assert.Equal(ids.Count, ids.Distinct().Count());
        Assert.InRange(ids.Count, 594, 600); // At most one failed call for each client (specs/s02 §8).

        await using var returned = RunningProgram.Shell(
            _folder.Path,
            "exec " + again[(again.IndexOf("again: ", StringComparison.Ordinal) + "again: ".Length)..]
        );
        await returned.LineAsync(line => line.EndsWith($"Server {killed} is READY", StringComparison.Ordinal));
        Assert.True((await AskAsync(1, _client + killed - 1)).Single().Id > ids.Max());
    }

    [Fact]
    public async Task The_lines_of_the_start_are_on_the_console_and_in_the_log_file()
    {
        await using var servers = await StartAsync();
        string[] first =
        [
            $"Controller Node started on 127.0.0.1:{_client + 3}",
            "Starting 3 servers",
            "Server 1 is the primary server",
        ];
        string[] ofTheServers =
        [
            "Primary server got details of all other servers",
            .. Enumerable
                .Range(1, 3)
                .Select(server => $"SERVER {server} CAN HANDLE CLIENT REQUESTS ON 127.0.0.1:{_client + server - 1}"),
            "Primary Server created an connection to server 2",
            "Primary Server created an connection to server 3",
            .. Enumerable.Range(1, 3).Select(server => $"Server {server} is READY"),
        ];
        Assert.Equal(first, servers.Output.Take(3).Select(MessageOf));
        Assert.Equal(ofTheServers.Order(), servers.Output.Skip(3).Select(MessageOf).Order()); // Each starts by itself.
        await Until.TrueAsync("the log file has them, too", () =>
            File.ReadAllLines(_folder["log.txt"]).SequenceEqual(servers.Output)
        );
        Assert.Matches(@"^\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\] \[INFO \] Starting", servers.Output[1]);
    }

    [Theory]
    [InlineData(
        0,
        "POST",
        "<methodCall><methodName>get_id</methodName></methodCall>",
        200,
        "<?xml version='1.0'?><methodResponse><params><param><value><int>1</int></value></param></params></methodResponse>"
    )]
    [InlineData(
        0,
        "POST",
        "<methodCall><methodName>put</methodName></methodCall>",
        200,
        "&lt;class 'Exception'&gt;:method \"put\" is not supported"
    )]
    [InlineData(0, "POST", "no XML", 200, "faultString")]
    [InlineData(0, "GET", null, 501, "")]
    [InlineData(
        3,
        "POST",
        "<methodCall><methodName>get_all_server_details</methodName></methodCall>",
        200,
        "<member><name>3</name><value><array><data><value><string>127.0.0.1</string></value>"
    )]
    public async Task Calls_are_answered_as_published(
        int server,
        string method,
        string? body,
        int status,
        string answer
    )
    {
        await using var servers = await StartAsync();
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://127.0.0.1:{_client + server}/");
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "text/xml");
        using var response = await client.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal((HttpStatusCode)status, response.StatusCode);
        Assert.Contains(
            answer,
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>What stands behind time and level.</summary>
    private static string MessageOf(string line) =>
        line[(line.IndexOf("] [", StringComparison.Ordinal) + "] [INFO ] ".Length)..];

    private async Task<RunningProgram> StartAsync(params string[] options)
    {
        File.WriteAllText(
            _folder["config.json"],
            $$"""{"MASTER_ADDRESS":"127.0.0.1","MASTER_PORT":{{_client + 3}},"NO_OF_SERVERS":3,"PORT_START_RANGE":{{_client - 1000}}}"""
        );
        var servers = RunningProgram.Ordo(_folder.Path, ["classic", "primary", .. options]);
        foreach (var server in Enumerable.Range(1, 3))
        {
            await servers.LineAsync(line => line.EndsWith($"Server {server} is READY", StringComparison.Ordinal));
        }

        return servers;
    }

    private static async Task<IReadOnlyList<(int Port, int Id)>> AskAsync(int calls, params int[] ports)
    {
        await using var clients = Python.Start(
            "Primary/xmlrpc_clients.py",
            [],
            [$"{calls}", .. ports.Select(port => $"{port}")]
        );
        Assert.Equal(0, await clients.ExitAsync());
        return
        [
            .. clients
                .Output.Select(line => line.Split(' '))
                .Select(words =>
                    (
                        int.Parse(words[0], CultureInfo.InvariantCulture),
                        int.Parse(words[1], CultureInfo.InvariantCulture)
                    )
                ),
        ];
    }
}
