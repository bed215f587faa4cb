using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.Classics.Core.Primary;
using Ordo.Classics.Primary;
using static Ordo.Classics.Tests.Primary.PrimaryBackupClusterHarness;

namespace Ordo.Classics.Tests.Primary;

/// <summary>
/// Tests that real processes of the primary-based sequencer behave as documented. Some tests add Python clients and
/// servers, which mimic the course project that this sequencer reimplements.
/// </summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class PrimaryBackupProcessTests : IAsyncDisposable
{
    private const string DocPath = "systems/Ordo.Classics/docs/PRIMARY.md";

    private readonly PrimaryBackupClusterHarness _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    [Tier(TestTier.Default)]
    public async Task Sample_session_output_matches_the_documentation()
    {
        var commands = MarkdownGuide.ReadShellCommands(DocPath);
        var startCommand = Assert.Single(commands, command => command.IsServer).Line;
        var controller = _cluster.TrackProcessForDisposal(
            TestChildProcess.StartShellCommand(_cluster.WorkingFolder.Path, $"exec {startCommand} --failure-timeout 60")
        );
        await WaitForLogMessageAsync(controller, "Primary server got details of all other servers");

        var documentation = File.ReadAllText(Repository.GetFullPath(DocPath));
        foreach (var (index, (line, _)) in commands.Where(command => !command.IsServer).Index())
        {
            await using var client = TestChildProcess.StartShellCommand(
                _cluster.WorkingFolder.Path,
                TranslateDocumentedPorts(line, toDocumented: false)
            );
            Assert.Equal([$"Current ID is : {index + 1} "], (await client.WaitForResultAsync()).AssertSuccess());
        }

        // The servers print concurrently, so the order of their lines varies.
        var documentedLines = documentation
            .Split('\n')
            .Where(line => line.Contains("[INFO ]", StringComparison.Ordinal))
            .ToList();
        await Eventually.TrueAsync("all lines of the page are printed", () =>
            controller.OutputLines.Count >= documentedLines.Count
        );
        Assert.Equal(
            documentedLines.Select(line => line.Split("[INFO ] ")[1]).Order(),
            GetLogMessages(controller).Select(line => TranslateDocumentedPorts(line, toDocumented: true)).Order()
        );
        Assert.Matches(@"^\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\] \[INFO \] Starting 3 servers$", controller.OutputLines[1]);
        await Eventually.TrueAsync("log.txt has the same lines", () =>
            File.ReadAllLines(_cluster.WorkingFolder["log.txt"]).SequenceEqual(controller.OutputLines)
        );
    }

    [Fact]
    public async Task Three_published_sessions_get_the_published_ids()
    {
        await _cluster.StartControllerAndServersAsync(LongFailureTimeoutArguments);
        Assert.Equal([1, 2, 3], await _cluster.RunPythonClientsAsync(calls: 1, 1, 2, 3));
        Assert.Equal([4, 5, 6, 7, 8, 9], await _cluster.RunPythonClientsAsync(calls: 6, 2));
        Assert.Equal([10, 11, 12, 13], await _cluster.RunPythonClientsAsync(calls: 1, 2, 2, 2, 2));
    }

    [Theory]
    [InlineData("primary")]
    [InlineData("multicast")]
    public async Task Two_hundred_concurrent_calls_get_exactly_the_ids_1_to_200(string protocol)
    {
        var controller = await _cluster.StartControllerAndServersAsync([
            "--protocol",
            protocol,
            "--processes",
            .. LongFailureTimeoutArguments,
        ]);
        var servers = Enumerable.Range(0, 50).Select(client => (client % 3) + 1).ToArray();
        var expected = Enumerable.Range(1, 200).Select(id => (long)id).ToList();
        Assert.Equal(expected, await _cluster.RunPythonClientsAsync(calls: 4, servers));

        for (var server = 1; server <= 3; server++)
        {
            var suffix = $" on server {server}";
            await WaitForLogMessageAsync(controller, $"Updated id from 199 to 200{suffix}");
            Assert.Equal(
                expected.Select(id => $"Updated id from {id - 1} to {id}{suffix}"),
                GetLogMessages(controller).Where(line => line.EndsWith(suffix, StringComparison.Ordinal))
            );
        }

        Assert.Equal(0, await controller.TerminateAndWaitAsync());
    }

    [Fact]
    public async Task Legacy_backups_receive_update_id_with_the_requester_last()
    {
        var backups = await _cluster.StartLegacyServersAsync(2, 3);
        await _cluster.StartServersAsync([1], LongFailureTimeoutArguments);
        Assert.Equal(1, await _cluster.RequestNextIdAsync(server: 2));
        Assert.Equal(2, await _cluster.RequestNextIdAsync(server: 3));
        await WaitForLogMessageAsync(backups, "3 update_id('2', '3')");
        Assert.Equal(
            ["3 update_id('1', '2')", "2 update_id('1', '2')", "2 update_id('2', '3')", "3 update_id('2', '3')"],
            backups.OutputLines.Skip(1)
        );
    }

    [Fact]
    public async Task Legacy_backup_interoperates_with_an_Ordo_primary_and_backup()
    {
        var legacyBackup = await _cluster.StartLegacyServersAsync(2);
        await _cluster.StartServersAsync([1, 3], LongFailureTimeoutArguments);
        var ids = await _cluster.RunPythonClientsAsync(calls: 10, 1, 2, 3, 3);
        Assert.Equal(Enumerable.Range(1, 40).Select(id => (long)id), ids);
        await legacyBackup.WaitForOutputLineAsync(line =>
            line.StartsWith("2 update_id('40'", StringComparison.Ordinal)
        );
        Assert.Equal(ids.Select(id => $"{id}"), legacyBackup.OutputLines.Skip(1).Select(line => line.Split('\'')[1]));
    }

    [Fact]
    public async Task Backups_interoperate_with_a_legacy_primary_and_ignore_stray_updates()
    {
        var primary = await _cluster.StartLegacyServersAsync(1);
        var backups = await _cluster.StartServersAsync([2, 3], LongFailureTimeoutArguments);
        await CallXmlRpcAsync(_cluster.GetPeerPort(2), "update_id", $"{CounterJumpFilter.MaxCounterValue}", "3");
        await CallXmlRpcAsync(_cluster.GetPeerPort(2), "update_id", "999", "3");
        Assert.Equal([1, 2, 3, 4, 5, 6], await _cluster.RunPythonClientsAsync(calls: 2, 2, 2, 3));
        await WaitForLogMessageAsync(primary, "1 insert_into_queue(3)");
        await WaitForLogMessageAsync(backups[2], "Updated id from 5 to 6 on server 2");
        await WaitForLogMessageAsync(backups[3], "Updated id from 5 to 6 on server 3");
    }

    [Fact]
    public async Task Unknown_config_key_warns_once_and_internal_port_error_names_the_client_port()
    {
        var config = _cluster.WorkingFolder["config.json"];
        File.WriteAllText(config, File.ReadAllText(config).Replace("NO_OF_SERVERS", "NO_OF_SERVER"));
        var controller = await _cluster.StartControllerAndServersAsync(["--processes", .. LongFailureTimeoutArguments]);

        string[] arguments = ["classic", "primary", "client", "127.0.0.1", $"{_cluster.GetPeerPort(1)}"];
        var client = await TestChildProcess.RunOrdoAsync(_cluster.WorkingFolder.Path, arguments);
        client.AssertFailedWithOneErrorLine(1, "is not a client port", $"use port {_cluster.GetClientPort(1)}");

        Assert.Equal(0, await controller.TerminateAndWaitAsync());
        Assert.Single(controller.ErrorLines, line =>
            line.Contains("unknown key 'NO_OF_SERVER'", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Responses_have_the_published_format()
    {
        await _cluster.StartControllerAndServersAsync(LongFailureTimeoutArguments);
        var port = _cluster.GetClientPort(1);
        Assert.Equal(
            (
                HttpStatusCode.OK,
                "<?xml version='1.0'?><methodResponse><params><param><value><int>1</int></value></param></params>"
                    + "</methodResponse>"
            ),
            await SendHttpRequestAsync(port, "<methodCall><methodName>get_id</methodName></methodCall>")
        );
        Assert.Equal(HttpStatusCode.NotImplemented, (await SendHttpRequestAsync(port, body: null)).Status);
        var fault = await Assert.ThrowsAsync<XmlRpcFaultException>(() => CallXmlRpcAsync(port, "put"));
        Assert.Equal((1, "<class 'Exception'>:method \"put\" is not supported"), (fault.Code, fault.Message));

        var details =
            (Dictionary<string, object?>)(await CallXmlRpcAsync(_cluster.ControllerPort, "get_all_server_details"))!;
        Assert.Equal(["1", "2", "3"], details.Keys);
        Assert.Equal(["127.0.0.1", (long)_cluster.GetPeerPort(3)], (List<object?>)details["3"]!);

        var (_, response) = await SendHttpRequestAsync(
            _cluster.GetPeerPort(1),
            "<methodCall><methodName>insert_into_queue</methodName><params><param><value><i4>2</i4></value></param>"
                + "</params></methodCall>"
        );
        Assert.Contains("<value><nil/></value>", response, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Malformed_input_and_idle_connections_do_not_affect_other_clients()
    {
        var controller = await _cluster.StartControllerAndServersAsync(LongFailureTimeoutArguments);
        var deeplyNestedXml = string.Concat(Enumerable.Repeat("<a>", 20_000));
        var idleClients = new List<TcpClient>();
        foreach (var port in (int[])[_cluster.ControllerPort, _cluster.GetClientPort(1), _cluster.GetPeerPort(1)])
        {
            idleClients.AddRange(Enumerable.Range(0, 100).Select(_ => new TcpClient("127.0.0.1", port)));
            await idleClients[^1].Client.SendAsync("\0\u0001 no HTTP\r\n\r\n"u8.ToArray());
            foreach (var body in (string[])["", "no XML", "<methodCall>\u0001", "<!DOCTYPE a []><a/>", deeplyNestedXml])
            {
                Assert.Contains("faultString", (await SendHttpRequestAsync(port, body)).Body, StringComparison.Ordinal);
            }

            var call = "<methodCall><methodName>get_id</methodName></methodCall>";
            Assert.Equal(
                HttpStatusCode.Forbidden,
                (await SendHttpRequestAsync(port, call, "https://example.com")).Status
            );
        }

        XmlRpcCall[] invalidCalls =
        [
            new("update_id", ["999", "2"]),
            new("insert_into_queue", [99]),
            new("insert_into_queue", []),
            new("ordo.prepare", [1, 3, long.MaxValue]),
            new("ordo.prepare", [1, 3, 0]),
            new("ordo.prepare", [1, 5, 1]),
            new("ordo.update_id", [1, 3, 1, long.MaxValue, 1, 0]),
            new("ordo.update_ack", [7, 3, 1, 1, 1]),
            new("ordo.update_ack", [1, 3, -1, -1, -1]),
            new("ordo.join", [1, 3, 1, 1, 0]),
            new("system.multicall", [new[] { "no call" }]),
        ];
        foreach (var (method, parameters) in invalidCalls)
        {
            await Assert.ThrowsAsync<XmlRpcFaultException>(() =>
                CallXmlRpcAsync(_cluster.GetPeerPort(2), method, [.. parameters])
            );
        }

        Assert.Equal([1, 2, 3], await _cluster.RunPythonClientsAsync(calls: 1, 1, 2, 3));
        Assert.Empty(controller.ErrorLines);
        idleClients.ForEach(client => client.Dispose());
    }

    [Theory]
    [InlineData("primary")]
    [InlineData("multicast")]
    public async Task Call_with_the_highest_valid_number_has_no_effect(string protocol)
    {
        const long Max = CounterJumpFilter.MaxCounterValue;
        XmlRpcCall[] calls =
            protocol == "primary"
                ? [new("ordo.prepare", [1, 3, Max]), new("ordo.update_id", [1, 3, 1, Max, 1, 0])]
                : [new("ordo.join", [1, 3, Max, 1, 0]), new("ordo.join", [1, 3, 1000, Max, 0])];
        var controller = await _cluster.StartControllerAndServersAsync([
            "--protocol",
            protocol,
            .. LongFailureTimeoutArguments,
        ]);
        foreach (var (method, parameters) in calls)
        {
            await CallXmlRpcAsync(_cluster.GetPeerPort(2), method, [.. parameters]);
        }

        await controller.WaitForOutputLineAsync(line =>
            line.Contains("Server 2 dropped a message", StringComparison.Ordinal)
        );
        Assert.Equal([1, 2, 3], await _cluster.RunPythonClientsAsync(calls: 1, 1, 2, 3));
    }

    /// <summary>Sends a POST request, or a GET request if there is no body.</summary>
    private static async Task<(HttpStatusCode Status, string Body)> SendHttpRequestAsync(
        int port,
        string? body,
        string? origin = null
    )
    {
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{port}/");
        if (body is not null)
        {
            request.Method = HttpMethod.Post;
            request.Content = new StringContent(body, Encoding.UTF8, "text/xml");
        }

        if (origin is not null)
        {
            request.Headers.Add("Origin", origin);
        }

        using var response = await client.SendAsync(request, TestContext.Current.CancellationToken);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }

    /// <summary>Translates between the default ports in PRIMARY.md and the ports that this test uses.</summary>
    private string TranslateDocumentedPorts(string line, bool toDocumented)
    {
        (int DocumentedPort, int TestPort)[] ports =
        [
            (3896, _cluster.ControllerPort),
            .. Enumerable.Range(1, 3).Select(server => (6484 + server, _cluster.GetClientPort(server))),
        ];
        foreach (var (documentedPort, testPort) in ports)
        {
            var (from, to) = toDocumented ? ($"{testPort}", $"{documentedPort}") : ($"{documentedPort}", $"{testPort}");
            if (line.EndsWith(from, StringComparison.Ordinal))
            {
                return line[..^from.Length] + to;
            }
        }

        return line;
    }
}
