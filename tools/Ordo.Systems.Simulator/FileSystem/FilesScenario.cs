using Ordo.Primitives;
using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Shared;

namespace Ordo.Systems.Simulator.FileSystem;

/// <summary>
/// Runs the replicated file system on three to five servers. Clients append unique words to one file. A server may lose
/// its disk, but only if a quorum of other servers still stores the transaction log.
/// </summary>
internal sealed class FilesScenario
{
    public const string TotalOrderInvariant = "All servers commit the same sequence";
    public const string DurabilityInvariant = "No acknowledged change is lost";
    public const string NoDuplicatesInvariant = "No change is applied twice";
    public const string RejectedNeverCommitsInvariant = "A command that got NO QUORUM never commits";
    public const string OneLeaderPerEpochInvariant = "At most one leader commits in an epoch";
    public const string ProgressInvariant = "Progress";

    private const string FileName = "log";

    private static readonly TimeSpan FaultPhaseDuration = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RecoveryPhaseDuration = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FinalResponseWaitTime = TimeSpan.FromSeconds(0.5);

    private readonly SeededRandom _random;
    private readonly int[] _serverNumbers;
    private readonly SimulatedCluster<Message> _cluster;

    /// <summary>The longest transaction log that any server has committed.</summary>
    private readonly List<Transaction> _committedLog = [];
    private readonly HashSet<FileCommand> _committedCommands = [];
    private readonly HashSet<FileCommand> _rejectedCommands = [];
    private readonly Dictionary<long, int> _leaderByEpoch = [];
    private readonly Dictionary<int, int> _appliedCountByServer = [];

    /// <summary>The servers that have stored a leader's transaction log and have not lost their disks since.</summary>
    private readonly HashSet<int> _serversWithAdoptedHistory = [];
    private int _createdAppendCommandCount;

    private FilesScenario(ulong seed, Recording? recording, NodeFactory createNode)
    {
        _random = new SeededRandom(seed);
        _serverNumbers = [.. Enumerable.Range(0, _random.NextBool(0.6) ? 3 : (int)_random.NextInRange(4, 5))];
        var replayWindowBytes = (int)_random.NextInRange(200, 3000);
        _cluster = new SimulatedCluster<Message>(
            _random,
            _serverNumbers,
            CreateNode,
            NetworkChannelKind.Fifo,
            recording
        )
        {
            OnStep = ObserveStep,
            CanLoseDisk = TryApproveDiskLoss,
        };

        INode<Message> CreateNode(int server, IReadOnlyList<byte[]> records)
        {
            var firstId = _random.NextInRange(1, long.MaxValue / 2);
            return createNode(new(server, _serverNumbers, firstId) { ReplayWindowBytes = replayWindowBytes }, records);
        }
    }

    /// <summary>Creates a server. Tests use it to inject bugs.</summary>
    public delegate INode<Message> NodeFactory(FilesNodeOptions options, IReadOnlyList<byte[]> records);

    /// <summary>Runs this scenario and then <see cref="FilesBootstrapScenario"/>, without injected bugs.</summary>
    public static void Run(ulong seed, Recording? recording)
    {
        NodeFactory createNode = (options, records) => new FilesNode(options, records);
        Run(seed, recording, createNode);
        recording?.ReplaceCluster("The bootstrap scenario starts, with new servers and a new clock.");
        FilesBootstrapScenario.Run(seed, recording, createNode);
    }

    public static void Run(ulong seed, Recording? recording, NodeFactory createNode) =>
        new FilesScenario(seed, recording, createNode).Run();

    private static void CheckInvariant(bool condition, string invariant, Func<string> details)
    {
        if (!condition)
        {
            throw new InvariantViolationException(invariant, details());
        }
    }

    private void Run()
    {
        _cluster.ScheduleAfter(TimeSpan.Zero, SendRandomRequests);
        _cluster.StartNodesAndRunWithFaults(FaultPhaseDuration);
        _cluster.HealAndRunWithoutFaults(RecoveryPhaseDuration);

        var create = new FileCommand("create", FileName, "");
        CheckEveryServerResponds(() => create, "a create", response => response.Contains($"FILE '{FileName}'"));
        CheckEveryServerResponds(CreateNextAppend, "an append", response => response.Contains("WROTE"));

        var lines = _committedLog
            .Select(transaction => transaction.Command)
            .SkipWhile(command => command != create)
            .Where(command => command != create)
            .Select(command => $"{command.TextToAppend}\n");
        var contents = $"SERVER: READING FILE '{FileName}':\n{string.Concat(lines)}";
        CheckEveryServerResponds(
            () => new FileCommand("read", FileName, ""),
            "a read",
            response => response == contents
        );
    }

    private void SendRandomRequests()
    {
        var server = _serverNumbers[_random.Next(_serverNumbers.Length)];
        var burstLength = _random.NextBool(0.2) ? 3 : 1;
        for (var count = 0; count < burstLength; count++)
        {
            var command = _random.NextBool(_committedLog.Count == 0 ? 0.5 : 0.02)
                ? new FileCommand("create", FileName, "")
                : CreateNextAppend();
            SendRequest(server, command, _ => { });
        }

        if (_cluster.Now < default(Instant) + FaultPhaseDuration)
        {
            _cluster.ScheduleAfter(
                _random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(400)),
                SendRandomRequests
            );
        }
    }

    /// <summary>Checks progress: without faults, every server gives the expected response promptly.</summary>
    private void CheckEveryServerResponds(Func<FileCommand> command, string description, Func<string, bool> isExpected)
    {
        var responses = new Dictionary<int, string>();
        foreach (var server in _serverNumbers)
        {
            SendRequest(server, command(), response => responses[server] = response);
        }

        _cluster.HealAndRunWithoutFaults(FinalResponseWaitTime);
        foreach (var server in _serverNumbers)
        {
            var response = responses.GetValueOrDefault(server, "nothing");
            CheckInvariant(isExpected(response), ProgressInvariant, () =>
                $"Server {server} answered {description} with: {response}"
            );
        }
    }

    private FileCommand CreateNextAppend() => new("append", FileName, $"word{++_createdAppendCommandCount}");

    private void SendRequest(int server, FileCommand command, Action<string> onResponse) =>
        _cluster.SendRequest(server, new ClientRequest(command), message =>
        {
            var response = ((ClientResponse)message).Text;
            if (command.Operation == "append")
            {
                CheckAppendResponse(command, response);
            }

            onResponse(response);
        });

    /// <summary>
    /// Checks the response to an append. If the server reported success, the append must be in the committed log. If it
    /// reported "NO QUORUM", the append must not be there. The reads at the end of the run detect whether an append was
    /// lost later.
    /// </summary>
    private void CheckAppendResponse(FileCommand command, string response)
    {
        if (response.Contains("NO QUORUM"))
        {
            _rejectedCommands.Add(command);
            CheckInvariant(!_committedCommands.Contains(command), RejectedNeverCommitsInvariant, () =>
                $"'{command}' was already committed."
            );
        }
        else if (!response.Contains("OUTCOME UNKNOWN"))
        {
            CheckInvariant(_committedCommands.Contains(command), DurabilityInvariant, () =>
                $"No server has committed '{command}'."
            );
        }
    }

    private bool TryApproveDiskLoss(int server)
    {
        var keepsQuorum = _serversWithAdoptedHistory.Count(other => other != server) > _serverNumbers.Length / 2;
        if (keepsQuorum)
        {
            _serversWithAdoptedHistory.Remove(server);
        }

        return keepsQuorum;
    }

    private void ObserveStep(int server, Effects<Message> effects)
    {
        foreach (var (_, message) in effects.OutgoingMessages)
        {
            switch (message)
            {
                case NewLeaderAck:
                    _serversWithAdoptedHistory.Add(server);
                    break;
                case NewLeader proposal:
                    CheckOneLeaderPerEpoch(server, proposal.Epoch);
                    break;
                case NewLeaderCommit commit:
                    _serversWithAdoptedHistory.Add(server);
                    CheckOneLeaderPerEpoch(server, commit.Epoch);
                    break;
                case TransactionsApplied applied:
                    CheckAppliedTransactions(server, applied);
                    break;
            }
        }
    }

    /// <summary>
    /// Checks that at most one leader commits in each epoch, Zab's equivalent of a Raft term. A new leader must
    /// synchronize its followers' logs before it can commit. It is therefore enough to check that only one server
    /// starts to synchronize in each epoch.
    /// </summary>
    private void CheckOneLeaderPerEpoch(int server, long epoch)
    {
        _leaderByEpoch.TryAdd(epoch, server);
        var first = _leaderByEpoch[epoch];
        CheckInvariant(first == server, OneLeaderPerEpochInvariant, () =>
            $"Servers {first} and {server} both lead epoch {epoch}."
        );
    }

    private void CheckAppliedTransactions(int server, TransactionsApplied applied)
    {
        var index = applied.IsFullHistory ? 0 : _appliedCountByServer[server];
        foreach (var transaction in applied.Transactions)
        {
            if (index == _committedLog.Count)
            {
                RecordAndCheckCommit(transaction);
            }

            var expected = _committedLog[index++];
            CheckInvariant(
                expected.Zxid == transaction.Zxid && expected.Command == transaction.Command,
                TotalOrderInvariant,
                () => $"Server {server} committed '{transaction}' where another one committed '{expected}'."
            );
        }

        _appliedCountByServer[server] = index;
    }

    private void RecordAndCheckCommit(Transaction transaction)
    {
        var command = transaction.Command;
        _committedLog.Add(transaction);
        if (command.Operation == "append")
        {
            CheckInvariant(_committedCommands.Add(command), NoDuplicatesInvariant, () =>
                $"'{command}' was committed again."
            );
            CheckInvariant(!_rejectedCommands.Contains(command), RejectedNeverCommitsInvariant, () =>
                $"'{command}' was committed later."
            );
        }
    }
}
