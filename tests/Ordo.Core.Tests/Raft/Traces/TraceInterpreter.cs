using System.Globalization;
using System.Text;
using Ordo.Primitives;
using Ordo.Raft.Tests.Checks;
using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Traces;

/// <summary>
/// Runs the commands of a script on real Raft machines, with all checkers enabled. The script triggers every event. For
/// example, <c>deliver</c> delivers a message, <c>persist</c> completes a flush and <c>tick</c> advances a clock.
/// The file <c>Scripts/README.md</c> lists all commands.
/// </summary>
internal sealed class TraceInterpreter
{
    /// <summary>
    /// The prefix of a trace line that reports a failed checker, invariant or command. Such a line fails the test.
    /// </summary>
    public const string FailureLinePrefix = "FAILS";

    private const int MaxStepsUntilIdle = 10_000;

    private readonly TraceRecorder _traceRecorder = new();
    private readonly List<PacketFilter> _heldPacketFilters = [];
    private readonly Dictionary<string, Action<string[]>> _commandHandlers;
    private RaftTestCluster? _cluster;

    public TraceInterpreter()
    {
        _commandHandlers = new(StringComparer.Ordinal)
        {
            ["members"] = CreateCluster,
            ["disk"] = InitializeDiskAndRestartMember,
            ["tick"] = AdvanceClockAndTickMembers,
            ["pause"] = AdvanceClockWithoutTick,
            ["timeout"] = FireNextTimer,
            ["heartbeat"] = FireNextTimer,
            ["elect"] = ElectLeader,
            ["propose"] = ProposeCommand,
            ["barrier"] = args => Cluster.RequestReadBarrier(GetMemberFromArgument(args, 0), ParseNumber(args[1])),
            ["transfer"] = TransferLeadership,
            ["change"] = ChangeMembership,
            ["deliver"] = DeliverPackets,
            ["drop"] = args => SelectPackets(args).ForEach(packet => Cluster.InFlightPackets.Remove(packet)),
            ["duplicate"] = args => Cluster.InFlightPackets.AddRange(SelectPackets(args)),
            ["hold"] = args => _heldPacketFilters.Add(new PacketFilter(args)),
            ["release"] = _ => _heldPacketFilters.Clear(),
            ["settle"] = _ => RunUntilIdle(),
            ["quietly"] = RunCommandWithoutTracing,
            ["network"] = args =>
                SelectPackets(args)
                    .ForEach(p => _traceRecorder.Write($"{p.From}->{p.To} {TraceFormatter.Format(p.Message)}")),
            ["persist"] = args => Cluster.CompleteFlush(GetMemberFromArgument(args, 0)),
            ["read"] = args => Cluster.CompleteRead(GetMemberFromArgument(args, 0)),
            ["fetch"] = FetchSnapshot,
            ["install"] = CompleteSnapshotInstall,
            ["free-space"] = args =>
                Cluster.SetHasFreeSpace(GetMemberFromArgument(args, 0), hasFreeSpace: args[1] == "yes"),
            ["compact"] = args =>
                Cluster.SnapshotAndCompactLog(
                    GetMemberFromArgument(args, 0),
                    args.Length > 1 ? (int)ParseNumber(args[1]) : 0
                ),
            ["crash"] = args =>
                Cluster.CrashMember(GetMemberFromArgument(args, 0), flushSurvives: args.Contains("written")),
            ["restart"] = args => Cluster.RestartMember(GetMemberFromArgument(args, 0)),
            ["cut"] = CutLink,
            ["heal"] = _ => Cluster.HealLinks(),
            ["link-down"] = args =>
                Cluster.NotifyPeerDisconnected(GetMemberFromArgument(args, 0), GetMemberFromArgument(args, 1).Id),
            ["link-up"] = args =>
                Cluster.NotifyPeerConnected(GetMemberFromArgument(args, 0), GetMemberFromArgument(args, 1).Id),
            ["state"] = TraceMemberStates,
            ["applied"] = TraceAppliedCommands,
        };
    }

    private RaftTestCluster Cluster =>
        _cluster ?? throw new InvalidOperationException("A script must start with `members`.");

    public string RunCommandsAndGetTrace(IEnumerable<string> commands)
    {
        try
        {
            foreach (var command in commands)
            {
                RunCommand(command.Split(' ', StringSplitOptions.RemoveEmptyEntries));
            }
        }
        catch (Exception exception)
            when (exception is RaftInvariantException or InvalidOperationException or Xunit.Sdk.IAssertionException)
        {
            _traceRecorder.IsMuted = false;
            _traceRecorder.Write($"{FailureLinePrefix}: {exception.Message}");
        }

        return _traceRecorder.DrainText();
    }

    private static long ParseNumber(string arg) => long.Parse(arg.TrimStart('#'), CultureInfo.InvariantCulture);

    private static TimeSpan ParseDuration(string arg) =>
        TimeSpan.FromMilliseconds(ParseNumber(arg.Replace("ms", "", StringComparison.Ordinal)));

    private void RunCommand(string[] args)
    {
        if (!_commandHandlers.TryGetValue(args[0], out var handler))
        {
            throw new InvalidOperationException($"Unknown command `{args[0]}`.");
        }

        handler(args[1..]);
    }

    private RaftTestMember GetMemberFromArgument(string[] args, int index) =>
        Cluster[new MemberId((int)ParseNumber(args[index]))];

    private IEnumerable<RaftTestMember> GetMembersFromArgument(string arg) =>
        arg == "all" ? Cluster.Members.Where(m => m.IsUp) : [GetMemberFromArgument([arg], 0)];

    private List<Packet> SelectPackets(string[] args)
    {
        var matches = new PacketFilter(args).SelectPackets(Cluster.InFlightPackets);
        return matches.Count > 0
            ? matches
            : throw new InvalidOperationException($"No packet `{string.Join(' ', args)}` is in flight.");
    }

    private void CreateCluster(string[] args)
    {
        var voters = Enumerable.Range(1, (int)ParseNumber(args[0])).Select(n => new MemberId(n)).ToArray();
        var settings = args[1..].Select(arg => arg.Split('=')).ToDictionary(parts => parts[0], parts => parts[1]);
        settings.Remove("spares", out var spareCount);
        var memberIds = Enumerable
            .Range(1, voters.Length + (int)ParseNumber(spareCount ?? "0"))
            .Select(n => new MemberId(n));
        var commitChecker = new CommitSafetyChecker();
        _heldPacketFilters.Clear();
        _traceRecorder.ClearRecordedRoles();
        _cluster = new RaftTestCluster(
            memberIds.Select(id => RaftOptionsParser.Parse(id, voters, settings)),
            seed: 1,
            _traceRecorder,
            new ElectionSafetyChecker(),
            new LogMatchingChecker(),
            new PersistBeforeSendChecker(),
            new TotalOrderChecker(),
            commitChecker,
            new ReadBarrierChecker(commitChecker)
        );
    }

    private void InitializeDiskAndRestartMember(string[] args)
    {
        var member = GetMemberFromArgument(args, 0);
        var settings = args[1..].Select(arg => arg.Split('=')).ToDictionary(parts => parts[0], parts => parts[1]);
        var terms = settings.GetValueOrDefault("log", "").Split(',', StringSplitOptions.RemoveEmptyEntries);
        var entries = terms.Select(
            (term, index) =>
                new RaftEntry(
                    new LogIndex(index + 1),
                    new Term(ParseNumber(term)),
                    EntryKind.Command,
                    Encoding.UTF8.GetBytes($"{term}@{index + 1}")
                )
        );
        member.Disk.Initialize(
            new Term(ParseNumber(settings["term"])),
            new MemberId((int)ParseNumber(settings.GetValueOrDefault("vote", "0"))),
            snapshot: null,
            entries
        );
        member.Stop();
        Cluster.RestartMember(member);
    }

    private void AdvanceClockAndTickMembers(string[] args)
    {
        foreach (var member in GetMembersFromArgument(args[0]))
        {
            member.Now += ParseDuration(args[1]);
            Cluster.TickMember(member);
        }
    }

    /// <summary>
    /// Advances a member's clock without running a step, so that the member handles the next message before its timers.
    /// </summary>
    private void AdvanceClockWithoutTick(string[] args)
    {
        foreach (var member in GetMembersFromArgument(args[0]))
        {
            member.Now += ParseDuration(args[1]);
        }
    }

    /// <summary>Advances a member's clock to its next timer, and fires that timer.</summary>
    private void FireNextTimer(string[] args)
    {
        var member = GetMemberFromArgument(args, 0);
        member.Now = member.RaftMachine.NextTickAt;
        Cluster.TickMember(member);
    }

    /// <summary>
    /// Advances all clocks by an election timeout, makes the member campaign, and runs until the cluster is idle. Only
    /// the member's final state is traced.
    /// </summary>
    private void ElectLeader(string[] args)
    {
        var wasMuted = _traceRecorder.IsMuted;
        _traceRecorder.IsMuted = true;
        foreach (var member in Cluster.Members)
        {
            member.Now += member.Options.ElectionTimeoutMin;
        }

        FireNextTimer(args);
        RunUntilIdle();
        _traceRecorder.IsMuted = wasMuted;
        TraceMemberStates(args);
    }

    private void ProposeCommand(string[] args)
    {
        var origin = args.Length > 2 ? GetMemberFromArgument(args, 2).Id : GetMemberFromArgument(args, 0).Id;
        if (!Cluster.TryPropose(GetMemberFromArgument(args, 0), origin, args[1]))
        {
            _traceRecorder.Write($"{args[0]} rejects {args[1]}");
        }
    }

    private void TransferLeadership(string[] args)
    {
        if (
            !Cluster.TryTransferLeadership(
                GetMemberFromArgument(args, 0),
                args.Length > 1 ? GetMemberFromArgument(args, 1).Id : MemberId.None
            )
        )
        {
            _traceRecorder.Write($"{args[0]} rejects the transfer");
        }
    }

    private void ChangeMembership(string[] args)
    {
        var lists = args[1..]
            .Select(arg => arg.Split('='))
            .ToDictionary(
                parts => parts[0],
                parts => parts[1].Split(',').Select(id => new MemberId((int)ParseNumber(id)))
            );
        if (
            !Cluster.TryChangeMembership(
                GetMemberFromArgument(args, 0),
                new Membership(lists["voters"], lists.GetValueOrDefault("learners"))
            )
        )
        {
            _traceRecorder.Write($"{args[0]} rejects the change");
        }
    }

    private void DeliverPackets(string[] args)
    {
        foreach (var packet in SelectPackets(args))
        {
            Cluster.InFlightPackets.Remove(packet);
            Cluster.DeliverPacket(packet);
        }
    }

    private void FetchSnapshot(string[] args)
    {
        var sender = GetMemberFromArgument(args, 1);
        if (!GetMemberFromArgument(args, 0).TryFetchSnapshot(sender))
        {
            _traceRecorder.Write($"{args[0]} cannot use snapshot {sender.Disk.SnapshotIndex}");
        }
    }

    private void CompleteSnapshotInstall(string[] args)
    {
        if (!Cluster.CompleteSnapshotInstall(GetMemberFromArgument(args, 0)))
        {
            _traceRecorder.Write($"{args[0]} was already beyond the snapshot");
        }
    }

    private void RunCommandWithoutTracing(string[] args)
    {
        _traceRecorder.IsMuted = true;
        RunCommand(args);
        _traceRecorder.IsMuted = false;
    }

    private void CutLink(string[] args)
    {
        var endpoints = args[0].Split("->");
        Cluster.CutLink(GetMemberFromArgument(endpoints, 0).Id, GetMemberFromArgument(endpoints, 1).Id);
        if (args.Contains("both"))
        {
            Cluster.CutLink(GetMemberFromArgument(endpoints, 1).Id, GetMemberFromArgument(endpoints, 0).Id);
        }
    }

    private void TraceMemberStates(string[] args)
    {
        foreach (var member in args.Length > 0 ? GetMembersFromArgument(args[0]) : Cluster.Members)
        {
            _traceRecorder.Write(TraceFormatter.Format(member));
        }
    }

    private void TraceAppliedCommands(string[] args)
    {
        foreach (var member in args.Length > 0 ? GetMembersFromArgument(args[0]) : Cluster.Members)
        {
            _traceRecorder.Write(
                $"{member.Id} at {member.AppliedIndex}: {string.Join(' ', member.AppliedCommands)}".TrimEnd()
            );
        }
    }

    /// <summary>
    /// Delivers packets in order and completes disk work until nothing is pending. The clocks do not advance.
    /// </summary>
    private void RunUntilIdle()
    {
        for (var steps = 0; TryDeliverNextPacket() || Cluster.TryCompleteDiskWork(); steps++)
        {
            if (steps > MaxStepsUntilIdle)
            {
                throw new InvalidOperationException($"The cluster is still not idle after {MaxStepsUntilIdle} steps.");
            }
        }
    }

    private bool TryDeliverNextPacket()
    {
        var index = Cluster.InFlightPackets.FindIndex(packet =>
            !_heldPacketFilters.Exists(filter => filter.Matches(packet))
        );
        if (index < 0)
        {
            return false;
        }

        var next = Cluster.InFlightPackets[index];
        Cluster.InFlightPackets.RemoveAt(index);
        Cluster.DeliverPacket(next);
        return true;
    }
}
