using Ordo.Classics.Core;
using Ordo.Classics.Core.Files;
using Ordo.Primitives;

namespace Ordo.Classics.Simulator;

/// <summary>
/// Runs the replicated file system on three to five servers. Clients append unique words to one file, and servers lose
/// their disks as long as a quorum keeps its history.
/// </summary>
internal sealed class FilesScenario
{
    public const string SameSequence = "All servers commit the same sequence";
    public const string NothingLost = "No acknowledged change is lost";
    public const string NothingTwice = "No change is applied twice";
    public const string NoQuorumIsFinal = "A command that got NO QUORUM never commits";
    public const string OneLeaderPerEpoch = "At most one leader commits in an epoch";
    public const string Progress = "Progress";

    private const string FileName = "log";

    private static readonly TimeSpan FaultDuration = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RecoveryDuration = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FinalRequestDuration = TimeSpan.FromSeconds(0.5);

    private readonly SeededRandom _random;
    private readonly int[] _servers;
    private readonly World<Message> _world;

    /// <summary>The longest sequence that any server has committed.</summary>
    private readonly List<Transaction> _sequence = [];
    private readonly HashSet<FileCommand> _committed = [];
    private readonly HashSet<FileCommand> _rejected = [];
    private readonly Dictionary<long, int> _leaderOfEpoch = [];
    private readonly Dictionary<int, int> _appliedCounts = [];

    /// <summary>The servers whose disks hold a history that they adopted from a leader.</summary>
    private readonly HashSet<int> _caughtUp = [];
    private int _wordCount;

    private FilesScenario(ulong seed, TextWriter? trace, NodeFactory createNode)
    {
        _random = new SeededRandom(seed);
        _servers = [.. Enumerable.Range(0, _random.Chance(0.6) ? 3 : (int)_random.Between(4, 5))];
        var replayWindowBytes = (int)_random.Between(200, 3000);
        _world = new World<Message>(_random, _servers, CreateNode, ChannelKind.Fifo, trace)
        {
            OnStep = Observe,
            MayLoseDisk = TryLoseDisk,
        };

        INode<Message> CreateNode(int server, IReadOnlyList<byte[]> records)
        {
            var firstId = _random.Between(1, long.MaxValue / 2);
            var token = _random.Between(1, long.MaxValue / 2);
            return createNode(new(server, _servers, firstId, token) { ReplayWindowBytes = replayWindowBytes }, records);
        }
    }

    /// <summary>Creates a server. Tests use it to inject bugs.</summary>
    public delegate INode<Message> NodeFactory(FilesNodeOptions options, IReadOnlyList<byte[]> records);

    /// <summary>Runs this scenario and then <see cref="FilesBootstrapScenario"/>, both on the real server.</summary>
    public static void Run(ulong seed, TextWriter? trace)
    {
        NodeFactory createNode = (options, records) => new FilesNode(options, records);
        Run(seed, trace, createNode);
        trace?.WriteLine("The bootstrap scenario starts, with new servers.");
        FilesBootstrapScenario.Run(seed, trace, createNode);
    }

    public static void Run(ulong seed, TextWriter? trace, NodeFactory createNode) =>
        new FilesScenario(seed, trace, createNode).Run();

    private static void Check(bool condition, string invariant, Func<string> details)
    {
        if (!condition)
        {
            throw new InvariantViolationException(invariant, details());
        }
    }

    private void Run()
    {
        _world.After(TimeSpan.Zero, SendRandomRequests);
        _world.RunWithFaults(FaultDuration);
        _world.RunWithoutFaults(RecoveryDuration);

        var create = new FileCommand("create", FileName, "");
        RequestFromEveryServer(() => create, "a create", response => response.Contains($"FILE '{FileName}'"));
        RequestFromEveryServer(NextAppend, "an append", response => response.Contains("WROTE"));

        var words = _sequence
            .Select(transaction => transaction.Command)
            .SkipWhile(command => command != create)
            .Where(command => command != create)
            .Select(command => $"{command.Text}\n");
        var contents = $"SERVER: READING FILE '{FileName}':\n{string.Concat(words)}";
        RequestFromEveryServer(() => new FileCommand("read", FileName, ""), "a read", response => response == contents);
    }

    private void SendRandomRequests()
    {
        var server = _servers[_random.Below(_servers.Length)];
        var burstLength = _random.Chance(0.2) ? 3 : 1;
        for (var count = 0; count < burstLength; count++)
        {
            var command = _random.Chance(_sequence.Count == 0 ? 0.5 : 0.02)
                ? new FileCommand("create", FileName, "")
                : NextAppend();
            Request(server, command, _ => { });
        }

        if (_world.Now < default(Instant) + FaultDuration)
        {
            _world.After(_random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(400)), SendRandomRequests);
        }
    }

    /// <summary>Checks progress: without faults, every server gives the expected response promptly.</summary>
    private void RequestFromEveryServer(Func<FileCommand> command, string description, Func<string, bool> isExpected)
    {
        var responses = new Dictionary<int, string>();
        foreach (var server in _servers)
        {
            Request(server, command(), response => responses[server] = response);
        }

        _world.RunWithoutFaults(FinalRequestDuration);
        foreach (var server in _servers)
        {
            var response = responses.GetValueOrDefault(server, "nothing");
            Check(isExpected(response), Progress, () => $"Server {server} answered {description} with: {response}");
        }
    }

    private FileCommand NextAppend() => new("append", FileName, $"word{++_wordCount}");

    private void Request(int server, FileCommand command, Action<string> onResponse) =>
        _world.Request(server, new ClientRequest(command), message =>
        {
            var response = ((ClientResponse)message).Text;
            if (command.Operation == "append")
            {
                CheckResponse(command, response);
            }

            onResponse(response);
        });

    /// <summary>
    /// An acknowledged change must be in the sequence. It stays there, because no server may deviate from the sequence
    /// and every server must return all of it in the end.
    /// </summary>
    private void CheckResponse(FileCommand command, string response)
    {
        if (response.Contains("NO QUORUM"))
        {
            _rejected.Add(command);
            Check(!_committed.Contains(command), NoQuorumIsFinal, () => $"'{command}' was already committed.");
        }
        else if (!response.Contains("OUTCOME UNKNOWN"))
        {
            Check(_committed.Contains(command), NothingLost, () => $"No server has committed '{command}'.");
        }
    }

    private bool TryLoseDisk(int server)
    {
        var keepsQuorum = _caughtUp.Count(other => other != server) > _servers.Length / 2;
        if (keepsQuorum)
        {
            _caughtUp.Remove(server);
        }

        return keepsQuorum;
    }

    private void Observe(int server, Effects<Message> effects)
    {
        foreach (var (_, message) in effects.Messages)
        {
            switch (message)
            {
                case NewLeaderAcknowledge:
                    _caughtUp.Add(server);
                    break;
                case NewLeader proposal:
                    CheckLeader(server, proposal.Epoch);
                    break;
                case NewLeaderCommit commit:
                    _caughtUp.Add(server);
                    CheckLeader(server, commit.Epoch);
                    break;
                case Applied applied:
                    CheckApplied(server, applied);
                    break;
            }
        }
    }

    /// <summary>
    /// A leader commits only after it has proposed itself to a quorum. The check is thus stricter than the invariant:
    /// no two servers may even start the synchronization phase of the same epoch.
    /// </summary>
    private void CheckLeader(int server, long epoch)
    {
        _leaderOfEpoch.TryAdd(epoch, server);
        var first = _leaderOfEpoch[epoch];
        Check(first == server, OneLeaderPerEpoch, () => $"Servers {first} and {server} both lead epoch {epoch}.");
    }

    private void CheckApplied(int server, Applied applied)
    {
        var index = applied.IsWholeHistory ? 0 : _appliedCounts[server];
        foreach (var transaction in applied.Transactions)
        {
            if (index == _sequence.Count)
            {
                Extend(transaction);
            }

            var expected = _sequence[index++];
            Check(expected.Zxid == transaction.Zxid && expected.Command == transaction.Command, SameSequence, () =>
                $"Server {server} committed '{transaction}' where another one committed '{expected}'."
            );
        }

        _appliedCounts[server] = index;
    }

    private void Extend(Transaction transaction)
    {
        var command = transaction.Command;
        _sequence.Add(transaction);
        if (command.Operation == "append")
        {
            Check(_committed.Add(command), NothingTwice, () => $"'{command}' was committed again.");
            Check(!_rejected.Contains(command), NoQuorumIsFinal, () => $"'{command}' was committed later.");
        }
    }
}
