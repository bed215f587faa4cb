using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;
using ClusterHealth = Ordo.Protocol.V1.ClusterHealth;

namespace Ordo.Server.Tests.Hosting;

/// <summary>
/// Tests members that lose their data, and an operator who then runs init. That must not create a second cluster beside
/// the original one.
/// </summary>
[Kind(TestKind.RealTime)]
public sealed class DuplicateClusterTests : IAsyncDisposable
{
    /// <summary>
    /// The time for which an empty member looks for an existing cluster. This value is so long that the search
    /// never ends during a test.
    /// </summary>
    private static readonly TimeSpan LongDiscoveryPeriod = TimeSpan.FromMinutes(10);

    private readonly TestClock _clock = new(DateTimeOffset.UtcNow);
    private readonly TemporaryFolder _folder = new();
    private readonly IReadOnlyList<ClusterFileMember> _memberConfigEntries;
    private readonly Dictionary<int, OrdoServer> _runningServers = [];
    private TlsFilePaths _tlsFilePaths = new("", "", "");

    public DuplicateClusterTests() => _memberConfigEntries = TestCluster.CreateMemberConfigEntries(_folder, 3);

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Wiped_first_member_of_a_grown_cluster_refuses_init_and_rejoins()
    {
        await StartMemberAsync(1, configuredMembers: 1);
        Assert.Equal(InitializationOutcome.Initialized, await InitializeAsync(1));
        Assert.Equal(1, await AllocateIdAsync(1));
        foreach (var id in new[] { 2, 3 })
        {
            await StartMemberAsync(id, configuredMembers: 3);
            var address = GetPeerAddress(id);
            await ChangeMembershipAsync(1, new MembershipRequest(MembershipRequestKind.AddVoter, Address: address));
            await WaitForVotersAsync(id);
            Assert.Equal(id, await AllocateIdAsync(id));
        }

        await StopMemberAndDeleteDataAsync(1);
        await StartMemberAsync(1, configuredMembers: 1, LongDiscoveryPeriod);
        Assert.Equal(InitializationOutcome.Refused, await InitializeAsync(1));
        await WaitForDirectoryStateAsync(1, DirectoryState.DataLost);

        await ChangeMembershipAsync(2, new MembershipRequest(MembershipRequestKind.Replace, 1));
        Assert.Equal(4, await AllocateIdAsync(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tier(TestTier.Integration)]
    public async Task Wiped_member_remembers_the_original_cluster_while_that_is_down(bool isSecure)
    {
        _tlsFilePaths = isSecure ? WriteCaAndMemberCertificate() : _tlsFilePaths;
        await InitializeThreeMembersAsync();
        await StopMemberAsync(2);
        await StopMemberAsync(3);
        await StopMemberAndDeleteDataAsync(1);
        await StartMemberAsync(1, configuredMembers: 1);
        await AssertRejectsWritesAndReadsAsync(1);

        await StartMemberAsync(2, configuredMembers: 3);
        await StartMemberAsync(3, configuredMembers: 3);
        await WaitForDirectoryStateAsync(1, DirectoryState.DataLost);
        Assert.Equal(2, await AllocateIdAsync(2));

        await StopMemberAsync(2);
        await StopMemberAsync(3);
        await StopMemberAsync(1);
        await StartMemberAsync(1, configuredMembers: 1);
        Assert.Equal(InitializationOutcome.Refused, await InitializeAsync(1));
        await AssertRejectsWritesAndReadsAsync(1);
    }

    [Theory]
    [InlineData(false, InitializationOutcome.Refused)]
    [InlineData(true, InitializationOutcome.Initialized)]
    public async Task Peer_without_a_certificate_blocks_init_only_on_an_unsecured_member(
        bool isSecure,
        InitializationOutcome expected
    )
    {
        _tlsFilePaths = isSecure ? WriteCaAndMemberCertificate() : _tlsFilePaths;
        await StartMemberAsync(1, configuredMembers: 1);
        await SendHandshakeOfOtherClusterAsync(1);
        Assert.Equal(expected, await InitializeAsync(1));
    }

    [Fact]
    public async Task Handshake_of_another_cluster_does_not_stop_a_running_cluster()
    {
        await StartMemberAsync(1, configuredMembers: 1);
        Assert.Equal(InitializationOutcome.Initialized, await InitializeAsync(1));
        await SendHandshakeOfOtherClusterAsync(1);
        Assert.Equal(1, await AllocateIdAsync(1));
        Assert.Equal(ClusterHealth.Healthy, HealthRules.GetHealth(await GetMemberHost(1).GetClusterStatusAsync()));
        Assert.Null(GetMemberHost(1).PeerRejectionReason);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tier(TestTier.Integration)]
    public async Task Another_cluster_at_a_learners_address_degrades_health_until_it_stops(bool isSecure)
    {
        _tlsFilePaths = isSecure ? WriteCaAndMemberCertificate() : _tlsFilePaths;
        await StartVoterWithLostLearnerAsync();
        var other = DirectoryIdentity.CreateForNewCluster(Guid.NewGuid(), [new MemberId(2)], Guid.NewGuid)[0];
        MemberDirectory.SaveIdentity(PosixDisk.CreateDirectory(_memberConfigEntries[1].Data), other);
        await StartMemberAsync(2, configuredMembers: 2);

        await WaitForStatusAsync("degraded health", status => HealthRules.GetHealth(status) == ClusterHealth.Degraded);
        Assert.Contains(
            $"{other.Configuration!.ClusterId}, answers at {GetPeerAddress(2)}",
            HealthRules.Explain(await GetMemberHost(1).GetClusterStatusAsync()),
            StringComparison.Ordinal
        );
        Assert.Equal(1, await AllocateIdAsync(1));

        await StopMemberAsync(2);
        await WaitForStatusAsync("good health", status => HealthRules.GetHealth(status) == ClusterHealth.Healthy);
    }

    [Fact]
    public async Task Drill_cannot_capture_an_empty_member()
    {
        await StartMemberAsync(2, configuredMembers: 2);
        var empty = GetMemberHost(2).Peers.CreateOutgoingHandshake(MemberId.None);

        await SendHandshakeOfOtherClusterAsync(2, empty.DirectoryId);

        Assert.Equal(Guid.Empty, GetMemberHost(2).ClusterId);
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Empty_member_of_a_drill_cannot_take_the_place_of_an_awaited_member()
    {
        await StartVoterWithLostLearnerAsync();
        await ChangeMembershipAsync(1, new MembershipRequest(MembershipRequestKind.Replace, 2));

        await SendHandshakeAsync(
            new Handshake(new(2), new(1), Guid.NewGuid(), SenderConfiguration: null, PeerAddress: GetPeerAddress(2))
        );
        Assert.Equal(1, await AllocateIdAsync(1));

        await StartMemberAsync(2, configuredMembers: 2);
        Assert.Equal(2, await AllocateIdAsync(2));
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Wiped_quorum_cannot_be_initialized_with_or_without_the_survivor()
    {
        await InitializeThreeMembersAsync();
        await StopMemberAsync(3);
        await StopMemberAndDeleteDataAsync(1);
        await StopMemberAndDeleteDataAsync(2);
        await StartMemberAsync(1, configuredMembers: 3);
        await StartMemberAsync(2, configuredMembers: 3);
        Assert.Equal(InitializationOutcome.Unavailable, await InitializeAsync(1, TimeSpan.FromSeconds(0.5)));

        await StartMemberAsync(3, configuredMembers: 3);
        Assert.Equal(InitializationOutcome.Refused, await InitializeAsync(1));
        foreach (var id in new[] { 1, 2 })
        {
            await WaitForDirectoryStateAsync(id, DirectoryState.DataLost);
            await AssertRejectsWritesAndReadsAsync(id);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_runningServers.Keys.ToList().Select(StopMemberAsync));
        _folder.Dispose();
    }

    private MemberHost GetMemberHost(int id) => _runningServers[id].MemberHost;

    private string GetPeerAddress(int id) => $"127.0.0.1:{_memberConfigEntries[id - 1].PeerPort}";

    private async Task StartVoterWithLostLearnerAsync()
    {
        await StartMemberAsync(1, configuredMembers: 1);
        Assert.Equal(InitializationOutcome.Initialized, await InitializeAsync(1));
        await StartMemberAsync(2, configuredMembers: 2);
        var request = new MembershipRequest(MembershipRequestKind.AddLearner, Address: GetPeerAddress(2));
        await ChangeMembershipAsync(1, request);
        await StopMemberAndDeleteDataAsync(2);
        await WaitForStatusAsync("member 2 is down", status => HealthRules.FindProblem(status.Members[1]) is not null);
    }

    /// <summary>Starts a member whose configuration lists the first members.</summary>
    private async Task StartMemberAsync(int id, int configuredMembers, TimeSpan discoveryPeriod = default)
    {
        var options = new OrdoMemberOptions
        {
            MemberId = id,
            Clock = _clock,
            Members = [.. _memberConfigEntries.Take(configuredMembers)],
            DataDirectory = _memberConfigEntries[id - 1].Data,
            DiscoveryPeriod = discoveryPeriod,
            ElectionTimeoutMin = TimeSpan.FromMilliseconds(500),
            ElectionTimeoutMax = TimeSpan.FromMilliseconds(1500),
            TlsFiles = _tlsFilePaths,
        };
        _runningServers[id] = OrdoServer.Build(options, NullLoggerFactory.Instance);
        await _runningServers[id].StartAsync(TestCancellationToken);
    }

    private async Task<InitializationOutcome> InitializeAsync(int id, TimeSpan? timeout = null)
    {
        var initialization = GetMemberHost(id)
            .InitializeClusterAsync(timeout ?? Eventually.DefaultTimeout, TestCancellationToken);
        return (await _clock.RunUntilAsync(initialization)).Outcome;
    }

    private async Task InitializeThreeMembersAsync()
    {
        foreach (var member in _memberConfigEntries)
        {
            await StartMemberAsync(member.Id, configuredMembers: 3);
        }

        Assert.Equal(InitializationOutcome.Initialized, await InitializeAsync(2));
        foreach (var member in _memberConfigEntries)
        {
            Assert.Equal(1, await AllocateIdAsync(member.Id, idempotencyKey: "first"));
        }
    }

    private async Task StopMemberAsync(int id)
    {
        _runningServers.Remove(id, out var server);
        await _clock.RunUntilAsync(server!.DisposeAsync().AsTask());
        await server.MemberHost.DirectoryReleasedTask;
    }

    private async Task StopMemberAndDeleteDataAsync(int id)
    {
        await StopMemberAsync(id);
        Directory.Delete(_memberConfigEntries[id - 1].Data, recursive: true);
    }

    private Task WaitForDirectoryStateAsync(int id, DirectoryState state) =>
        _clock.RunUntilAsync(
            Eventually.TrueAsync($"member {id} is in the state {state}", () =>
                GetMemberHost(id).DirectoryState == state
            )
        );

    private async Task<MemberHost> WaitUntilReadyAsync(int id)
    {
        await _clock.RunUntilAsync(TestCluster.WaitUntilReadyAsync(_runningServers[id]));
        return GetMemberHost(id);
    }

    private Task WaitForVotersAsync(int count) =>
        WaitForStatusAsync($"{count} voters", status => status.Members.Count(member => member.IsVoter) == count);

    private Task WaitForStatusAsync(string description, Func<ClusterStatus, bool> condition) =>
        _clock.AdvanceUntilAsync(
            description,
            async () => condition(await GetMemberHost(1).GetClusterStatusAsync()),
            TestClockExtensions.ShortStep
        );

    private async Task ChangeMembershipAsync(int id, MembershipRequest request)
    {
        var host = await WaitUntilReadyAsync(id);
        var change = host.Membership.ChangeAsync(Principal.System, request, Eventually.DefaultTimeout);
        Assert.Null((await _clock.RunUntilAsync(change)).Failure);
    }

    private async Task<long> AllocateIdAsync(int id, string? idempotencyKey = null)
    {
        var host = await WaitUntilReadyAsync(id);
        var command = new NextIdsCommand("orders", IdempotencyKey: idempotencyKey ?? $"{Guid.NewGuid()}");
        var submission = host.SubmitAsync(Principal.System, command, session: null, Eventually.DefaultTimeout);
        var outcome = await _clock.RunUntilAsync(submission);
        Assert.Null(outcome.Failure);
        return outcome.Result.GetPayload<IssuedIds>().FirstId;
    }

    private async Task AssertRejectsWritesAndReadsAsync(int id)
    {
        var write = await GetMemberHost(id)
            .SubmitAsync(Principal.System, new NextIdsCommand("orders"), session: null, Eventually.DefaultTimeout);
        Assert.Equal(FailureKind.Unavailable, write.Failure?.Kind);
        Assert.Equal(Guid.Empty, GetMemberHost(id).ClusterId);
        Assert.NotNull((await GetMemberHost(id).ReadAsync(_ => true, local: true, Eventually.DefaultTimeout)).Failure);
    }

    /// <summary>
    /// Sends a member an unencrypted handshake that appears to come from another cluster that includes it.
    /// </summary>
    private Task SendHandshakeOfOtherClusterAsync(int id, Guid? directoryId = null)
    {
        var (from, to) = (new MemberId(9), new MemberId(id));
        var directoryIds = new[] { from, to }.ToDictionary(member => member, _ => Guid.NewGuid());
        directoryIds[to] = directoryId ?? directoryIds[to];
        var handshake = new Handshake(
            from,
            to,
            directoryIds[from],
            ClusterConfiguration.CreateInitial(Guid.NewGuid(), directoryIds) with
            {
                Version = 1,
            },
            SenderSupportsTls: true
        );
        return SendHandshakeAsync(handshake);
    }

    private async Task SendHandshakeAsync(Handshake handshake)
    {
        var id = handshake.To.Value;
        var frame = new ByteWriter();
        HandshakeCodec.Write(frame, handshake);

        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _memberConfigEntries[id - 1].PeerPort, TestCancellationToken);
        await client.GetStream().WriteAsync(frame.WrittenMemory, TestCancellationToken);
        // The member responds after it has processed the handshake.
        await client.GetStream().ReadExactlyAsync(new byte[1], TestCancellationToken);
    }

    /// <summary>Writes a CA and one certificate that all members use.</summary>
    private TlsFilePaths WriteCaAndMemberCertificate()
    {
        using var ca = TestCertificates.CreateCa();
        using var certificate = TestCertificates.IssueForMember(ca, "member");
        var files = new TlsFilePaths(_folder["member.pem"], _folder["member.key"], _folder["ca.pem"]);
        File.WriteAllText(files.CertificatePath, certificate.ExportCertificatePem());
        File.WriteAllText(files.PrivateKeyPath, TestCertificates.ExportPrivateKeyPem(certificate));
        File.WriteAllText(files.CaPath, ca.ExportCertificatePem());
        return files;
    }
}
