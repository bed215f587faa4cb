using System.Globalization;
using System.Net;
using Ordo.CommandLine;
using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Demos;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Sequencer;

/// <summary>Plays the document's test with 48 servers and 3 clients. Then a server and the sequencer fail.</summary>
/// <remarks>The sequencer is a child process. The servers and the clients run in the demo's process.</remarks>
internal sealed class SequencerDemo(Demo demo)
{
    private const int ServerCount = 48;
    private const int ClientCount = 3;

    /// <summary>The clients that receive the IDs 1 to 20 in the document's screenshot.</summary>
    private static readonly int[] ClientTurns = [1, 2, 1, 1, 3, 3, 2, 1, 2, 3, 3, 3, 3, 2, 2, 1, 3, 1, 1, 2];

    private readonly SequencerConfig _config = new(IPAddress.Loopback, demo.BasePort, demo.BasePort + 1, ServerCount);
    private long _lastId;

    /// <summary>The port of the server that the demo stops and restarts.</summary>
    private int FailingPort => _config.FirstServerPort;

    public Task RunAsync()
    {
        demo.BeginStep($"Start {ServerCount} servers, each with its own port and journal, and the sequencer.");
        return RunWithServersAsync(_config.ServerPorts.Where(port => port != FailingPort), PlayAsync);
    }

    private static string FormatAcknowledgment(int port, long id) => $"{port} Server is sending the id b'{id}'";

    private static string FormatFailure(int port) => $"Server {port} is not live";

    private async Task PlayAsync()
    {
        var sequencer = await StartSequencerAsync();
        await RunWithServersAsync([FailingPort], () => PlayDocumentTestAsync(sequencer));

        demo.BeginStep($"Stop server {FailingPort}. The three clients then ask at the same time.");
        await sequencer.ShowLineAsync(FormatFailure(FailingPort));
        await RequestConcurrentlyAsync();

        demo.BeginStep("Kill the sequencer and start it again.");
        await sequencer.KillAsync();
        var restarted = await StartSequencerAsync();
        await restarted.ShowLineAsync(SequencerNode.ReadyLine);
        await RequestConcurrentlyAsync();

        demo.BeginStep($"Restart server {FailingPort}. It receives the IDs that it missed.");
        await RunWithServersAsync([FailingPort], () => WaitForAllServersAsync(restarted));
        CheckJournalOfFailingServer();
    }

    private async Task PlayDocumentTestAsync(DemoProcess sequencer)
    {
        await sequencer.ShowLineAsync(SequencerNode.ReadyLine);
        demo.BeginStep("Three clients type 'get', in the order of the document's screenshot.");
        List<long> ids = [];
        foreach (var client in ClientTurns)
        {
            ids.Add(await RequestIdAsync(client));
        }

        CheckNextIds(ids);
        await WaitForAllServersAsync(sequencer);
        await demo.WaitUntilAsync(() =>
            Task.FromResult(sequencer.Lines.Count(line => line == SequencerHost.ResponseLine) == ids.Count)
        );
        var lines = sequencer.Lines.ToList();
        var linesBeforeResponse = lines[..lines.LastIndexOf(SequencerHost.ResponseLine)];
        demo.Check(
            _config.ServerPorts.All(HasDeliveredOrFailed),
            $"Every live server delivered ID {_lastId} before the client received it."
        );

        bool HasDeliveredOrFailed(int port) =>
            linesBeforeResponse.Contains(FormatAcknowledgment(port, _lastId))
            || linesBeforeResponse.Exists(line => line.StartsWith(FormatFailure(port), StringComparison.Ordinal));
    }

    private async Task WaitForAllServersAsync(DemoProcess sequencer)
    {
        await sequencer.ShowLineAsync(FormatAcknowledgment(FailingPort, _lastId));
        foreach (var port in _config.ServerPorts)
        {
            await sequencer.WaitForLineAsync(FormatAcknowledgment(port, _lastId));
        }

        demo.Print(sequencer.Participant, $"(the same line for the other {ServerCount - 1} servers)");
    }

    private void CheckJournalOfFailingServer()
    {
        using var journal = new SequencerDataDirectory(demo.DataDirectory).OpenServer(FailingPort, out var server);
        demo.Check(server.LastDeliveredId == _lastId, $"Server {FailingPort} has ID {_lastId} on its disk.");
    }

    private async Task RequestConcurrentlyAsync()
    {
        var ids = await Task.WhenAll(Enumerable.Range(1, ClientCount).Select(RequestIdAsync));
        CheckNextIds([.. ids.Order()]);
    }

    private async Task<long> RequestIdAsync(int client)
    {
        var address = new HostAndPort($"{_config.Host}", _config.SequencerPort);
        var response = await SequencerClient.RequestIdAsync(address).WaitAsync(demo.Cancellation);
        demo.Print($"client {client}", $"Received id: {response}");
        return long.Parse(response, CultureInfo.InvariantCulture);
    }

    private void CheckNextIds(List<long> ids)
    {
        var expected = Enumerable.Range(1, ids.Count).Select(offset => _lastId + offset).ToList();
        demo.CheckEqual(expected, ids, $"The clients received the IDs {expected[0]} to {expected[^1]}, each once.");
        _lastId = expected[^1];
    }

    private async Task<DemoProcess> StartSequencerAsync()
    {
        var configPath = Path.Combine(demo.DataDirectory, "config.py");
        await File.WriteAllTextAsync(configPath, _config.Format(), demo.Cancellation);
        return demo.Start(
            "sequencer",
            "up",
            "--external-servers",
            "--config",
            configPath,
            "--data",
            demo.DataDirectory
        );
    }

    /// <summary>Starts servers, plays a part of the demo, and stops the servers again.</summary>
    private Task RunWithServersAsync(IEnumerable<int> ports, Func<Task> play)
    {
        var data = new SequencerDataDirectory(demo.DataDirectory);
        List<Func<CancellationToken, Task>> servers = [];
        foreach (var port in ports)
        {
            servers.Add(token =>
                DeliveryServerHost.RunAsync(new IPEndPoint(_config.Host, port), data, print: _ => { }, token)
            );
        }

        return TaskGroup.RunUntilAnyEndsAsync([.. servers, _ => play()], demo.Cancellation);
    }
}
