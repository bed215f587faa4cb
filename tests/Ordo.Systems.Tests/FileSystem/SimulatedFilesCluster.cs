using Ordo.Primitives;
using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Tests.FileSystem;

/// <summary>Three nodes in simulated time, with only the faults that a test asks for.</summary>
internal sealed class SimulatedFilesCluster
{
    private static readonly int[] ServerIds = [0, 1, 2];
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The simulated time to wait after starting servers. It covers an election and the delay before a quorum
    /// bootstraps a new cluster.
    /// </summary>
    private const double StartupSettleSeconds = 4;

    private readonly FilesNode?[] _nodes = new FilesNode?[ServerIds.Length];
    private readonly List<byte[]>[] _journalRecordsByServer =
    [
        [],
        [],
        [],
    ];
    private readonly Queue<Action> _pendingMessageDeliveries = [];
    private readonly Dictionary<Address, string> _responsesByClient = [];
    private Instant _now;
    private long _lastClientOrStartupId;

    /// <summary>Decides from the sender, the receiver and the message whether the message is lost.</summary>
    public Func<int, int, Message, bool> DropMessagePredicate { get; set; } = (_, _, _) => false;

    /// <summary>Changes a message on its way to another server.</summary>
    public Func<Message, Message> MessageRewriter { get; set; } = message => message;

    /// <summary>The console lines so far.</summary>
    public List<(int Server, string Line)> PrintedLines { get; } = [];

    /// <summary>The messages between servers so far, including the lost ones.</summary>
    public List<(int From, int To, Message Message)> SentMessages { get; } = [];

    /// <summary>The ID of the server that most recently became the leader.</summary>
    public int LastEstablishedLeaderId => SentMessages.FindLast(sent => sent.Message is NewLeaderCommit).From;

    public static FileCommand ParseCommand(string line) =>
        FileCommand.TryParse(line, out var command) ? command : throw new ArgumentException(line);

    public void StartServersAndSettle(params int[] servers)
    {
        foreach (var server in servers)
        {
            StartNode(server, importedHistory: null);
        }

        RunForSeconds(StartupSettleSeconds);
    }

    public void StartWithHistoryAndSettle(int server, params Transaction[] importedHistory)
    {
        StartNode(server, importedHistory);
        RunForSeconds(StartupSettleSeconds);
    }

    public void KillServer(int server, bool losesDisk = false)
    {
        _nodes[server] = null;
        if (losesDisk)
        {
            _journalRecordsByServer[server].Clear();
        }

        foreach (var peer in ServerIds)
        {
            StepServer(peer, (node, effects) => node.OnDisconnected(Address.ForNode(server), _now, effects));
        }
    }

    /// <summary>
    /// Copies a server's disk, and returns an action that puts the copy back to simulate a restore from a backup.
    /// </summary>
    public Action BackUpDiskAndGetRestoreAction(int server)
    {
        List<byte[]> copy = [.. _journalRecordsByServer[server]];
        return () => _journalRecordsByServer[server] = copy;
    }

    public void DeliverMessage(int from, int to, Message message) =>
        StepServer(to, (node, effects) => node.Receive(Address.ForNode(from), message, _now, effects));

    /// <summary>Sends a command without letting time pass.</summary>
    public Address SendClientCommand(int server, string line)
    {
        var client = Address.ForClient(++_lastClientOrStartupId);
        StepServer(server, (node, effects) =>
            node.Receive(client, new ClientRequest(ParseCommand(line)), _now, effects)
        );
        RunForSeconds(seconds: 0);
        return client;
    }

    public string RunUntilResponse(Address client)
    {
        var deadline = _now + TimeSpan.FromSeconds(5);
        while (!_responsesByClient.ContainsKey(client) && _now < deadline)
        {
            RunForSeconds(TickInterval.TotalSeconds);
        }

        return _responsesByClient[client];
    }

    public string ExecuteClientCommand(int server, string line) => RunUntilResponse(SendClientCommand(server, line));

    public void RunForSeconds(double seconds)
    {
        var end = _now + TimeSpan.FromSeconds(seconds);
        while (true)
        {
            while (_pendingMessageDeliveries.TryDequeue(out var deliver))
            {
                deliver();
            }

            if (_now >= end)
            {
                return;
            }

            _now += TickInterval;
            foreach (var server in ServerIds.Where(server => _nodes[server]?.NextTickAt <= _now))
            {
                StepServer(server, (node, effects) => node.Tick(_now, effects));
            }
        }
    }

    private void StartNode(int server, Transaction[]? importedHistory)
    {
        var options = new FilesNodeOptions(server, ServerIds, RequestAndSessionIdSeed: ++_lastClientOrStartupId << 32)
        {
            ReplayWindowBytes = 100,
        };
        _nodes[server] = new FilesNode(options, [.. _journalRecordsByServer[server]])
        {
            HistoryToImport = importedHistory,
        };
        StepServer(server, (node, effects) => node.Start(_now, effects));
    }

    private void StepServer(int server, Action<FilesNode, Effects<Message>> applyInput)
    {
        if (_nodes[server] is not { } node)
        {
            return;
        }

        var effects = new Effects<Message>();
        applyInput(node, effects);
        _journalRecordsByServer[server].AddRange(effects.RecordsToPersist);
        PrintedLines.AddRange(effects.ConsoleLines.Select(line => (server, line)));
        foreach (var (to, message) in effects.OutgoingMessages)
        {
            if (message is ClientResponse response)
            {
                _responsesByClient.Add(to, response.Text);
            }
            else if (!to.IsClient)
            {
                var receiver = (int)to.Number;
                SentMessages.Add((server, receiver, message));
                if (!DropMessagePredicate(server, receiver, message))
                {
                    _pendingMessageDeliveries.Enqueue(() => DeliverMessage(server, receiver, MessageRewriter(message)));
                }
            }
        }
    }
}
