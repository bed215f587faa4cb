using Ordo.Primitives;
using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Shared;

namespace Ordo.Systems.Simulator.FileSystem;

/// <summary>
/// Erases the disks of a quorum of the file servers. The servers that keep their data are called survivors. In some
/// runs, the survivors return in time to stop the empty servers from bootstrapping a new cluster. In the other runs,
/// they return after the bootstrap.
/// </summary>
internal sealed class FilesBootstrapScenario
{
    public const string NoBootstrapOverHistoryInvariant =
        "Empty servers bootstrap no cluster beside a server with a history";
    public const string NoDiscardedHistoryInvariant = "No server discards a committed history";

    private readonly SeededRandom _random;
    private readonly int[] _serverNumbers;
    private readonly int[] _wipedServerNumbers;
    private readonly int[] _unwipedServerNumbers;
    private readonly SimulatedCluster<Message> _cluster;

    private FilesBootstrapScenario(ulong seed, Recording? recording, FilesScenario.NodeFactory createNode)
    {
        _random = new SeededRandom(seed);
        _serverNumbers = [.. Enumerable.Range(0, _random.NextBool(0.7) ? 3 : 5)];
        _wipedServerNumbers =
        [
            .. _serverNumbers.OrderBy(_ => _random.Next(1000)).Take((_serverNumbers.Length / 2) + 1),
        ];
        _unwipedServerNumbers = [.. _serverNumbers.Except(_wipedServerNumbers)];
        _cluster = new SimulatedCluster<Message>(
            _random,
            _serverNumbers,
            CreateNode,
            NetworkChannelKind.Fifo,
            recording
        );

        INode<Message> CreateNode(int server, IReadOnlyList<byte[]> records) =>
            createNode(
                new(server, _serverNumbers, RequestAndSessionIdSeed: _random.NextInRange(1, long.MaxValue / 2)),
                records
            );
    }

    public static void Run(ulong seed, Recording? recording, FilesScenario.NodeFactory createNode) =>
        new FilesBootstrapScenario(seed, recording, createNode).Run();

    private void Run()
    {
        _cluster.HealAndRunWithoutFaults(TimeSpan.FromSeconds(1));
        if (_random.NextBool(0.5))
        {
            // Restart the servers to force an election, which raises the epoch, Zab's equivalent of a Raft term. If the
            // erased servers later form a new cluster, that cluster starts with a lower epoch.
            RestartAll();
        }

        var oldContents = CreateAndAppendToFile(_serverNumbers, "old");
        if (_random.NextBool(0.5))
        {
            WipeQuorumAndReturnSurvivorsEarly();
        }
        else
        {
            WipeQuorumAndReturnSurvivorsLate();
        }

        SendCommandAndAssertResponses(
            _unwipedServerNumbers,
            BuildReadFileCommand(),
            oldContents,
            NoDiscardedHistoryInvariant
        );
    }

    /// <summary>
    /// Erases the disks of a quorum. Each server that keeps its data stays up or returns within two seconds, which is
    /// early enough to stop the empty servers from forming a new cluster.
    /// </summary>
    private void WipeQuorumAndReturnSurvivorsEarly()
    {
        RestartServers(_wipedServerNumbers, minSeconds: 0, maxSeconds: 0.5, losesDisk: true);
        RestartServers([.. _unwipedServerNumbers.Where(_ => _random.NextBool(0.7))], minSeconds: 0, maxSeconds: 2);
        _cluster.RunFor(TimeSpan.FromSeconds(1));
        SendCommandAndAssertResponses(
            _wipedServerNumbers,
            BuildCreateFileCommand(),
            "NO QUORUM",
            NoBootstrapOverHistoryInvariant,
            seconds: 4.1
        );
    }

    /// <summary>
    /// Erases the disks of a quorum, and keeps the other servers down until the empty servers have formed a new
    /// cluster. The new history begins with the same command as the old history, and may be shorter or longer.
    /// </summary>
    private void WipeQuorumAndReturnSurvivorsLate()
    {
        RestartServers(_wipedServerNumbers, minSeconds: 0, maxSeconds: 0.5, losesDisk: true);
        RestartServers(_unwipedServerNumbers, minSeconds: 6, maxSeconds: 6.5);
        _cluster.RunFor(TimeSpan.FromSeconds(5.5));
        var newContents = CreateAndAppendToFile(_wipedServerNumbers, "new");
        _cluster.RunFor(TimeSpan.FromSeconds(1.5));
        if (_random.NextBool(0.5))
        {
            RestartAll(); // The servers of both clusters hold elections at the same time.
        }

        SendCommandAndAssertResponses(
            _wipedServerNumbers,
            BuildReadFileCommand(),
            newContents,
            NoDiscardedHistoryInvariant
        );
        SendCommandAndAssertResponses(
            _wipedServerNumbers,
            BuildCreateFileCommand(),
            "ALREADY EXISTS",
            FilesScenario.ProgressInvariant
        );
    }

    private void RestartAll()
    {
        RestartServers(_serverNumbers, minSeconds: 0, maxSeconds: 0.5);
        _cluster.RunFor(TimeSpan.FromSeconds(3));
    }

    private void RestartServers(int[] servers, double minSeconds, double maxSeconds, bool losesDisk = false)
    {
        foreach (var server in servers)
        {
            var downtime = _random.NextInRange(TimeSpan.FromSeconds(minSeconds), TimeSpan.FromSeconds(maxSeconds));
            _cluster.RestartNode(server, downtime, losesDisk);
        }
    }

    /// <summary>Creates the file, appends a word a few times, and returns the contents.</summary>
    private string CreateAndAppendToFile(int[] cluster, string text)
    {
        var lineCount = (int)_random.NextInRange(1, 4);
        SendCommandAndAssertResponses(
            [cluster[0]],
            BuildCreateFileCommand(),
            "CREATED",
            FilesScenario.ProgressInvariant
        );
        for (var count = 0; count < lineCount; count++)
        {
            SendCommandAndAssertResponses(
                [cluster[0]],
                new FileCommand("append", "log", text),
                "WROTE",
                FilesScenario.ProgressInvariant
            );
        }

        return string.Concat(Enumerable.Repeat($"{text}\n", lineCount));
    }

    private void SendCommandAndAssertResponses(
        int[] servers,
        FileCommand command,
        string expected,
        string invariant,
        double seconds = 0.05
    )
    {
        var responses = new Dictionary<int, string>();
        foreach (var server in servers)
        {
            _cluster.SendRequest(server, new ClientRequest(command), reply =>
                responses[server] = ((ClientResponse)reply).Text
            );
        }

        _cluster.RunFor(TimeSpan.FromSeconds(seconds));
        foreach (var server in servers)
        {
            var response = responses.GetValueOrDefault(server, "nothing");
            if (!response.Contains(expected, StringComparison.Ordinal))
            {
                throw new InvariantViolationException(
                    invariant,
                    $"Server {server} answered '{command}' with: {response}"
                );
            }
        }
    }

    private static FileCommand BuildCreateFileCommand() => new("create", "log", "");

    private static FileCommand BuildReadFileCommand() => new("read", "log", "");
}
