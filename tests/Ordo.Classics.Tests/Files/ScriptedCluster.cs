using Ordo.Classics.Core;
using Ordo.Classics.Core.Files;
using Ordo.Primitives;

namespace Ordo.Classics.Tests.Files;

/// <summary>Three nodes in simulated time, with only the faults that a test asks for.</summary>
internal sealed class ScriptedCluster
{
    private static readonly int[] Servers = [0, 1, 2];
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>This is enough for an election and the delay before a quorum bootstraps a cluster.</summary>
    private const double StartSeconds = 4;

    private readonly FilesNode?[] _nodes = new FilesNode?[Servers.Length];
    private readonly List<byte[]>[] _disks =
    [
        [],
        [],
        [],
    ];
    private readonly Queue<Action> _network = [];
    private readonly Dictionary<Address, string> _responses = [];
    private Instant _now;
    private long _nextId;

    /// <summary>Decides from the sender, the receiver and the message whether the message is lost.</summary>
    public Func<int, int, Message, bool> Drops { get; set; } = (_, _, _) => false;

    /// <summary>Changes a message on its way to another server.</summary>
    public Func<Message, Message> Rewrite { get; set; } = message => message;

    /// <summary>The console lines so far.</summary>
    public List<(int Server, string Line)> Printed { get; } = [];

    /// <summary>The messages between servers so far, including the lost ones.</summary>
    public List<(int From, int To, Message Message)> Sent { get; } = [];

    /// <summary>The server that was established as the leader last.</summary>
    public int Leader => Sent.FindLast(sent => sent.Message is NewLeaderCommit).From;

    public static FileCommand Parse(string line) =>
        FileCommand.TryParse(line, out var command) ? command : throw new ArgumentException(line);

    /// <summary>The token that a server has announced last.</summary>
    public long TokenOf(int server) =>
        Sent.Where(sent => sent.From == server).Select(sent => sent.Message).OfType<Coordinator>().Last().Token;

    public void Start(params int[] servers)
    {
        foreach (var server in servers)
        {
            Boot(server, importedHistory: null);
        }

        Run(StartSeconds);
    }

    public void StartFrom(int server, params Transaction[] importedHistory)
    {
        Boot(server, importedHistory);
        Run(StartSeconds);
    }

    public void Kill(int server, bool losesDisk = false)
    {
        _nodes[server] = null;
        if (losesDisk)
        {
            _disks[server].Clear();
        }

        foreach (var peer in Servers)
        {
            Step(peer, (node, effects) => node.OnDisconnected(Address.Node(server), _now, effects));
        }
    }

    /// <summary>Copies a server's disk. The result puts the copy back, as a restore from a backup does.</summary>
    public Action BackUp(int server)
    {
        List<byte[]> copy = [.. _disks[server]];
        return () => _disks[server] = copy;
    }

    public void Deliver(int from, int to, Message message) =>
        Step(to, (node, effects) => node.Receive(Address.Node(from), message, _now, effects));

    /// <summary>Sends a command without letting time pass.</summary>
    public Address Send(int server, string line)
    {
        var client = Address.Client(++_nextId);
        Step(server, (node, effects) => node.Receive(client, new ClientRequest(Parse(line)), _now, effects));
        Run(seconds: 0);
        return client;
    }

    public string ResponseTo(Address client)
    {
        var deadline = _now + TimeSpan.FromSeconds(5);
        while (!_responses.ContainsKey(client) && _now < deadline)
        {
            Run(TickInterval.TotalSeconds);
        }

        return _responses[client];
    }

    public string Execute(int server, string line) => ResponseTo(Send(server, line));

    public void Run(double seconds)
    {
        var end = _now + TimeSpan.FromSeconds(seconds);
        while (true)
        {
            while (_network.TryDequeue(out var deliver))
            {
                deliver();
            }

            if (_now >= end)
            {
                return;
            }

            _now += TickInterval;
            foreach (var server in Servers.Where(server => _nodes[server]?.NextTick <= _now))
            {
                Step(server, (node, effects) => node.Tick(_now, effects));
            }
        }
    }

    private void Boot(int server, Transaction[]? importedHistory)
    {
        var options = new FilesNodeOptions(server, Servers, FirstId: ++_nextId << 32, Token: 1000 + _nextId)
        {
            ReplayWindowBytes = 100,
        };
        _nodes[server] = new FilesNode(options, [.. _disks[server]]) { ImportedHistory = importedHistory };
        Step(server, (node, effects) => node.Start(_now, effects));
    }

    private void Step(int server, Action<FilesNode, Effects<Message>> input)
    {
        if (_nodes[server] is not { } node)
        {
            return;
        }

        var effects = new Effects<Message>();
        input(node, effects);
        _disks[server].AddRange(effects.Records);
        Printed.AddRange(effects.Lines.Select(line => (server, line)));
        foreach (var (to, message) in effects.Messages)
        {
            if (message is ClientResponse response)
            {
                _responses.Add(to, response.Text);
            }
            else if (!to.IsClient)
            {
                var receiver = (int)to.Number;
                Sent.Add((server, receiver, message));
                if (!Drops(server, receiver, message))
                {
                    _network.Enqueue(() => Deliver(server, receiver, Rewrite(message)));
                }
            }
        }
    }
}
