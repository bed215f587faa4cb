using Ordo.Primitives;
using Ordo.StateMachine;
using Ordo.Storage;
using static Ordo.Replication.InitializationOutcome;

namespace Ordo.Replication.Tests;

/// <summary>Runs initializations on three life cycles, and delivers their probes one by one.</summary>
public sealed class InitializationTests : IDisposable
{
    private static readonly string AdminTokenHash = new('a', 64);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly MemberEnvironment Environment = new(
        Guid.NewGuid,
        () => 7,
        () => DateTimeOffset.UnixEpoch,
        SimpleHistoryStore.Open
    );
    private static readonly LifecycleOptions Defaults = new()
    {
        Members = [.. Enumerable.Range(1, 3).Select(id => new MemberEntry(new MemberId(id), Guid.Empty))],
        LogBackend = RaftLogBackendFactory.Instance,
        PeerHandshakeTimeout = TimeSpan.Zero,
    };

    private readonly Dictionary<int, LifecycleMachine> _members = [];
    private readonly Dictionary<int, MemberDirectory> _directories = [];
    private readonly List<(LifecycleMachine Sender, LifecycleEffect.ProbePeer Probe)> _probes = [];
    private readonly List<InitializationResult> _results = [];
    private Instant _now;

    public InitializationTests() => StartAllEmpty(Defaults);

    private IEnumerable<DirectoryIdentity> Identities => _directories.Values.Select(directory => directory.Identity);

    public void Dispose() => _directories.Values.ToList().ForEach(directory => directory.Dispose());

    [Fact]
    public void Empty_members_wait_and_advise_init_last()
    {
        ExchangeHandshakes();

        AssertNothingWasAccepted();
        Assert.Matches("check the path.*never existed.*cluster init", _members[1].Status.Rejection);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Only_a_retry_of_the_same_attempt_succeeds_again(int coordinator)
    {
        var attemptId = Guid.NewGuid();
        var result = Initialize(coordinator, attemptId);
        ExchangeHandshakes();
        Restart(2);

        Assert.Equal(Initialized, result.Outcome);
        Assert.All(Identities, identity => Assert.Equal(result.ClusterId, identity.Configuration?.ClusterId));
        Assert.Equal(result, Initialize(2, attemptId));
        Assert.Equal(AlreadyInitialized, Initialize(2).Outcome);
    }

    [Theory]
    [InlineData(FeatureLevel.Initial)]
    [InlineData(OrdoModules.MaxFeatureLevel)]
    public void Cluster_starts_at_the_highest_feature_level_that_all_members_support(int levelOfMember3)
    {
        Restart(3, Defaults with { MaxFeatureLevel = levelOfMember3 });
        Initialize(1);
        ExchangeHandshakes();

        foreach (var directory in _directories.Values)
        {
            using var storage = directory.OpenStorage(new WalOptions());
            Assert.Equal(levelOfMember3, storage.RecoveredState.StateMachineState.ClusterFeatureLevel);
        }
    }

    [Fact]
    public void Cluster_has_its_admin_even_if_all_members_crash_at_the_commit_and_lose_the_setting()
    {
        StartAllEmpty(Defaults with { AdminTokenHash = AdminTokenHash });
        Initialize(1);
        Array.ForEach([1, 2, 3], id => Restart(id));
        ExchangeHandshakes();

        foreach (var directory in _directories.Values)
        {
            using var storage = directory.OpenStorage(new WalOptions());
            var admin = Assert.Single(storage.RecoveredState.StateMachineState.AccessControl.Users);
            Assert.Equal(AdminTokenHash, Convert.ToHexStringLower(admin.TokenHash.Span));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Interrupted_attempt_completes_only_with_the_same_admin_token(bool beginsWithAdmin)
    {
        var secured = Defaults with { AdminTokenHash = AdminTokenHash };
        StartAllEmpty(beginsWithAdmin ? secured : Defaults);
        Begin(1);
        DeliverProbes(2);
        Array.ForEach([1, 2, 3], id => Restart(id, beginsWithAdmin ? Defaults : secured));

        AssertRefused("another access:adminToken");
    }

    [Fact]
    public void Single_member_needs_no_timer()
    {
        Restart(1, Defaults with { Members = [Defaults.Members[0]] });
        Begin(1);

        Assert.Equal(Initialized, Assert.Single(_results).Outcome);
    }

    [Fact]
    public void Concurrent_requests_create_one_cluster_in_any_order_of_probes()
    {
        for (var seed = 0; seed < 100; seed++)
        {
            StartAllEmpty(Defaults);
            _results.Clear();
            Array.ForEach([1, 2, 3, 3], id => Begin(id));
            var random = new Random(seed);
            while (DeliverProbe(random)) { }

            Assert.True(
                _results.Count == 4 && _results.Distinct().ToList() is [{ Outcome: Initialized }],
                $"seed {seed}"
            );
        }
    }

    [Fact]
    public void Timeout_names_the_missing_member_and_leaves_no_intent()
    {
        _members.Remove(3);
        var result = Initialize(1);
        Restart(3);
        AdvanceTo(_now + Timeout);

        Assert.Equal(Unavailable, result.Outcome);
        Assert.StartsWith("Member 3 did not answer", result.Message, StringComparison.Ordinal);
        Assert.False(DeliverProbe());
        AssertNothingWasAccepted();
    }

    [Fact]
    public void Canceled_request_takes_no_further_step()
    {
        _members[1].CancelInitialization(Begin(1));
        while (DeliverProbe()) { }

        AssertNothingWasAccepted();
    }

    [Fact]
    public void Pending_requests_are_limited_and_end_at_shutdown()
    {
        for (var i = 0; i <= LifecycleMachine.MaxPendingInitializations; i++)
        {
            Begin(1);
        }

        Assert.Single(_results);
        _members[1].BeginShutdown(_now);
        Assert.Equal(
            LifecycleMachine.MaxPendingInitializations + 1,
            _results.Count(result => result.Outcome == Unavailable)
        );
    }

    [Fact]
    public void Every_member_must_have_listened_for_an_existing_cluster()
    {
        Restart(3, Defaults with { DiscoveryPeriod = 1.5 * Timeout });

        Assert.Equal("Member 3 is listening for an existing cluster.", Initialize(1).Message);
        AssertNothingWasAccepted();
        Assert.Equal(Initialized, Initialize(1).Outcome);
    }

    [Theory]
    [InlineData("member list [1, 3]")]
    [InlineData("peer TLS on")]
    [InlineData("admin token")]
    [InlineData("not secured")]
    public void Settings_of_one_peer_can_prevent_the_cluster(string problem)
    {
        var options = problem switch
        {
            "member list [1, 3]" => Defaults with { Members = [Defaults.Members[0], Defaults.Members[2]] },
            "peer TLS on" => Defaults with { SupportsPeerTls = true },
            "admin token" => Defaults with { AdminTokenHash = AdminTokenHash },
            _ => Defaults with { Exposure = MemberExposure.NeedsTls },
        };
        Restart(3, options);

        AssertRefused(problem);
        AssertNothingWasAccepted();
    }

    [Theory]
    [InlineData(3)]
    [InlineData(7)] // The existing cluster knows the address under another member number.
    public void Contact_with_one_member_prevents_a_cluster_even_after_a_restart(int knownAs)
    {
        _members[3].HandleHandshake(CreateHandshakeOfOtherCluster(knownAs), _now);
        Restart(3);

        AssertRefused("Member 3 has been in contact");
        AssertNothingWasAccepted();
    }

    [Fact]
    public void Contact_after_the_survey_prevents_the_cluster()
    {
        Begin(1);
        DeliverProbes(2);
        _members[3].HandleHandshake(CreateHandshakeOfOtherCluster(to: 3), _now);
        DeliverProbes(2);

        Assert.Equal(Refused, Assert.Single(_results).Outcome);
    }

    [Fact]
    public void Emptied_quorum_cannot_create_a_second_cluster()
    {
        Initialize(3);
        Restart(1, disk: new MemoryDisk());
        Restart(2, disk: new MemoryDisk());
        _members.Remove(3);
        Assert.Equal(Unavailable, Initialize(1).Outcome);

        Restart(3);
        AssertRefused("Member 3 is already initialized");

        Restart(3, disk: new MemoryDisk());
        AssertRefused("Member 1 has been in contact");
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    public void Interrupted_attempt_completes_only_with_the_same_directories(int deliveredProbes)
    {
        Begin(1);
        DeliverProbes(deliveredProbes);
        _probes.Clear();
        Restart(1);
        var proposal = _directories[1].Identity.AcceptedProposal!;
        var originalDisk = _directories[2].Disk;
        Restart(2, disk: new MemoryDisk());
        AssertRefused("directory of member 2");

        Restart(2, disk: originalDisk);
        var result = Initialize(3);
        Assert.Equal((Initialized, proposal.ClusterId), (result.Outcome, result.ClusterId));
    }

    [Fact]
    public void Member_that_missed_the_commit_prevents_a_second_cluster()
    {
        Initialize(1);
        Restart(1, disk: new MemoryDisk());
        Restart(2, disk: new MemoryDisk());

        AssertRefused("may have issued numbers");
    }

    [Fact]
    public void Acceptance_that_could_not_be_saved_does_not_count()
    {
        ((MemoryDisk)_directories[3].Disk).CapacityBytes = 0;

        Assert.Equal(Unavailable, Initialize(1).Outcome);
        Assert.All(Identities, identity => Assert.Null(identity.Configuration));
    }

    private static Handshake CreateHandshakeOfOtherCluster(int to)
    {
        var sender = DirectoryIdentity.CreateForNewCluster(Guid.NewGuid(), [new(9), new(to)], Guid.NewGuid)[0];
        return new Handshake(sender.Member, new MemberId(to), sender.DirectoryId, sender.Configuration);
    }

    private void AssertNothingWasAccepted() =>
        Assert.All(Identities, identity => Assert.True(identity is { AcceptedProposal: null, Configuration: null }));

    private void AssertRefused(string reason)
    {
        var result = Initialize(1);
        Assert.Equal(Refused, result.Outcome);
        Assert.Contains(reason, result.Message, StringComparison.Ordinal);
    }

    private void StartAllEmpty(LifecycleOptions options) =>
        Array.ForEach([1, 2, 3], id => Restart(id, options, new MemoryDisk()));

    private void Restart(int id, LifecycleOptions? options = null, IDisk? disk = null)
    {
        _directories.GetValueOrDefault(id)?.Dispose();
        _directories[id] = MemberDirectory.Open(disk ?? _directories[id].Disk, "data", new MemberId(id), Environment);
        _members[id] = new LifecycleMachine(options ?? Defaults, _directories[id], Environment);
        _members[id].Start(_now);
    }

    private InitializationRequest Begin(int id, Guid? attemptId = null)
    {
        var request = new InitializationRequest(attemptId ?? Guid.NewGuid(), _now + Timeout, _results.Add);
        _members[id].Initialize(request, _now);
        return request;
    }

    private InitializationResult Initialize(int id, Guid? attemptId = null)
    {
        _results.Clear();
        Begin(id, attemptId);
        for (var step = 0; step < 1000 && _results.Count == 0; step++)
        {
            if (!DeliverProbe())
            {
                AdvanceTo(_members[id].NextTickAt);
            }
        }

        return Assert.Single(_results);
    }

    private void AdvanceTo(Instant time)
    {
        _now = time;
        _members.Values.ToList().ForEach(member => member.Tick(time));
    }

    private void DeliverProbes(int count)
    {
        for (var i = 0; i < count; i++)
        {
            Assert.True(DeliverProbe());
        }
    }

    /// <summary>Delivers the oldest probe or a random one, and its reply. Returns false if there is none.</summary>
    private bool DeliverProbe(Random? random = null)
    {
        foreach (var member in _members.Values)
        {
            _probes.AddRange(member.Effects.OfType<LifecycleEffect.ProbePeer>().Select(effect => (member, effect)));
            member.Effects.Clear();
        }

        if (_probes.Count == 0)
        {
            return false;
        }

        var index = random?.Next(_probes.Count) ?? 0;
        var (sender, probe) = _probes[index];
        _probes.RemoveAt(index);
        var peer = _members.GetValueOrDefault(probe.Peer.Value);
        peer?.HandleHandshake(probe.Request, _now);
        sender.OnProbeCompleted(probe, peer?.CreateHandshake(probe.Request.From), "the connection was refused.", _now);
        return true;
    }

    private void ExchangeHandshakes()
    {
        foreach (var (id, receiver) in _members)
        {
            foreach (var sender in _members.Values.Where(member => member != receiver))
            {
                receiver.HandleHandshake(sender.CreateHandshake(new MemberId(id)), _now);
            }
        }
    }
}
