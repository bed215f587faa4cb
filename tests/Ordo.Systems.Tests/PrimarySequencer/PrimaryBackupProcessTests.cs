using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.Systems.PrimarySequencer;
using static Ordo.Systems.Tests.PrimarySequencer.PrimaryBackupClusterHarness;

namespace Ordo.Systems.Tests.PrimarySequencer;

/// <summary>
/// Tests that real processes of the primary-based sequencer behave as documented. Some tests add Python clients and
/// servers, which mimic the course project that this sequencer reimplements.
/// </summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class PrimaryBackupProcessTests : IAsyncDisposable
{
    private const string DocPath = "systems/PrimarySequencer/README.md";

    private readonly PrimaryBackupClusterHarness _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Sample_session_output_matches_the_documentation()
    {
        var commands = MarkdownGuide.ReadShellCommands(DocPath);
        var startCommand = Assert.Single(commands, command => command.IsServer).Line;
        var controller = _cluster.TrackProcessForDisposal(
            SystemsProcess.StartShellCommand(_cluster.WorkingFolder.Path, $"exec {startCommand} --failure-timeout 60")
        );
        await WaitForLogMessageAsync(controller, "Primary server got details of all other servers");

        var documentation = File.ReadAllText(Repository.GetFullPath(DocPath));
        foreach (var (index, (line, _)) in commands.Where(command => !command.IsServer).Index())
        {
            await using var client = SystemsProcess.StartShellCommand(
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
    public async Task Python_clients_get_the_ids_1_to_13()
    {
        await _cluster.StartControllerAndServersAsync(ExactIdArguments);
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
            .. ExactIdArguments,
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
    public async Task Client_works_with_a_Python_server()
    {
        var port = _cluster.GetClientPort(1);
        await _cluster.StartPythonServerAsync(port);
        var client = await SystemsProcess.RunAsync(
            _cluster.WorkingFolder.Path,
            "primary",
            "client",
            "0.0.0.0",
            $"{port}"
        );
        Assert.Equal(["Current ID is : 7 "], client.AssertSuccess());
    }

    [Fact]
    public async Task Foreign_peer_is_rejected_in_both_directions()
    {
        await _cluster.StartPythonServerAsync(_cluster.GetPeerPort(2));
        var server = _cluster.TrackProcessForDisposal(
            SystemsProcess.Start(_cluster.WorkingFolder.Path, "primary", "server", "1")
        );
        await WaitForLogMessageAsync(server, "cannot join this cluster. Use 'ordo systems primary server'.");

        var fault = await Assert.ThrowsAsync<XmlRpcFaultException>(() =>
            CallXmlRpcAsync(_cluster.GetPeerPort(1), "insert_into_queue", 2)
        );
        Assert.Contains("original project cannot join", fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unknown_config_key_warns_once_and_peer_port_error_names_the_client_port()
    {
        var config = _cluster.WorkingFolder["config.json"];
        File.WriteAllText(config, File.ReadAllText(config).Replace("NO_OF_SERVERS", "NO_OF_SERVER"));
        var controller = await _cluster.StartControllerAndServersAsync(["--processes", .. ExactIdArguments]);

        string[] arguments = ["primary", "client", "127.0.0.1", $"{_cluster.GetPeerPort(1)}"];
        var client = await SystemsProcess.RunAsync(_cluster.WorkingFolder.Path, arguments);
        client.AssertFailedWithOneErrorLine(1, "accepts only Ordo servers", $"use port {_cluster.GetClientPort(1)}");

        Assert.Equal(0, await controller.TerminateAndWaitAsync());
        Assert.Single(controller.ErrorLines, line =>
            line.Contains("unknown key 'NO_OF_SERVER'", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Responses_have_the_published_format()
    {
        await _cluster.StartControllerAndServersAsync(ExactIdArguments);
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
    }

    [Fact]
    public async Task Malformed_input_does_not_affect_other_clients()
    {
        var controller = await _cluster.StartControllerAndServersAsync(ExactIdArguments);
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
        }

        var call = "<methodCall><methodName>get_id</methodName></methodCall>";
        var crossOrigin = await SendHttpRequestAsync(_cluster.GetClientPort(1), call, "https://example.com");
        Assert.Equal(HttpStatusCode.Forbidden, crossOrigin.Status);

        Assert.Equal([1, 2, 3], await _cluster.RunPythonClientsAsync(calls: 1, 1, 2, 3));
        Assert.All(controller.ErrorLines, line =>
            Assert.StartsWith("Rejected a request.", line, StringComparison.Ordinal)
        );
        idleClients.ForEach(client => client.Dispose());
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

    /// <summary>Translates between the default ports in the README and the ports that this test uses.</summary>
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
