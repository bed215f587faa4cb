using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Client;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.Server.Tests.Embedded;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Hosting;

/// <summary>
/// Tests members that lose their data and restart with <c>bootstrap</c> enabled. Such members could create a second
/// cluster beside the original one.
/// </summary>
[Kind(TestKind.RealTime)]
public sealed class DuplicateClusterTests : IAsyncDisposable
{
    /// <summary>
    /// The time for which a bootstrapping member looks for an existing cluster. This value is so long that the search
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

    [Theory]
    [InlineData("")]
    [InlineData("orders")]
    [Tier(TestTier.Integration)]
    public async Task Wiped_first_member_of_a_grown_cluster_rejoins_instead_of_bootstrapping(string clusterName)
    {
        await StartMemberAsync(1, configuredMembers: 1, clusterName);
        Assert.Equal(1, await AllocateIdAsync(1));
        foreach (var id in new[] { 2, 3 })
        {
            await StartMemberAsync(id, configuredMembers: 3, clusterName);
            var address = $"127.0.0.1:{_memberConfigEntries[id - 1].PeerPort}";
            await ChangeMembershipAsync(1, new MembershipRequest(MembershipRequestKind.AddVoter, Address: address));
            await WaitForVotersAsync(id);
            Assert.Equal(id, await AllocateIdAsync(id));
        }

        await StopMemberAndDeleteDataAsync(1);
        await StartMemberAsync(1, configuredMembers: 1, clusterName, LongDiscoveryPeriod);
        await WaitForDirectoryStateAsync(1, DirectoryState.DataLost);

        await ChangeMembershipAsync(2, new MembershipRequest(MembershipRequestKind.Replace, 1));
        Assert.Equal(4, await AllocateIdAsync(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tier(TestTier.Integration)]
    public async Task Cluster_bootstrapped_while_the_original_was_down_stops_permanently(bool isSecure)
    {
        _tlsFilePaths = isSecure ? WriteCaAndMemberCertificate() : _tlsFilePaths;
        await BootstrapThreeMembersAsync();
        await StopMemberAsync(2);
        await StopMemberAsync(3);
        await StopMemberAndDeleteDataAsync(1);
        await StartMemberAsync(1, configuredMembers: 1);
        Assert.Equal(1, await AllocateIdAsync(1));

        await StartMemberAsync(2, configuredMembers: 3);
        await StartMemberAsync(3, configuredMembers: 3);
        await WaitForDirectoryStateAsync(1, DirectoryState.DuplicateCluster);
        await AssertRejectsWritesAndReadsAsync(1);
        Assert.Equal(2, await AllocateIdAsync(2));

        await StopMemberAsync(2);
        await StopMemberAsync(3);
        await StopMemberAsync(1);
        await StartMemberAsync(1, configuredMembers: 1);
        await AssertRejectsWritesAndReadsAsync(1);
    }

    [Fact]
    public async Task All_members_of_a_duplicate_cluster_stop_when_one_finds_the_original()
    {
        await BootstrapThreeMembersAsync();

        await SendHandshakeOfOlderClusterAsync(1);
        foreach (var id in new[] { 1, 2, 3 })
        {
            await WaitForDirectoryStateAsync(id, DirectoryState.DuplicateCluster);
            await AssertRejectsWritesAndReadsAsync(id);
        }
    }

    [Fact]
    public async Task A_peer_without_a_certificate_cannot_stop_a_secured_cluster()
    {
        _tlsFilePaths = WriteCaAndMemberCertificate();
        await StartMemberAsync(1, configuredMembers: 1);
        Assert.Equal(1, await AllocateIdAsync(1));
        await SendHandshakeOfOlderClusterAsync(1);
        Assert.Equal(2, await AllocateIdAsync(1));
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Wiped_quorum_of_a_named_cluster_does_not_bootstrap_a_duplicate()
    {
        await BootstrapThreeMembersAsync("orders");
        await _clock.RunUntilAsync(
            Eventually.TrueAsync("member 3 has recorded the incarnations of its peers", () =>
                Enumerable
                    .Range(1, 2)
                    .All(id =>
                        GetMemberHost(3)
                            .Peers.CreateOutgoingHandshake(new MemberId(id))
                            .LastSeenReceiverIncarnation?.Incarnation > 0
                    )
            )
        );
        await StopMemberAndDeleteDataAsync(1);
        await StopMemberAndDeleteDataAsync(2);
        await StartMemberAsync(1, configuredMembers: 3, "orders");
        await StartMemberAsync(2, configuredMembers: 3, "orders");
        await WaitForDirectoryStateAsync(1, DirectoryState.DataLost);
        await WaitForDirectoryStateAsync(2, DirectoryState.DataLost);
    }

    [Fact]
    public async Task Embedded_member_with_default_settings_does_not_bootstrap_a_duplicate()
    {
        await BootstrapThreeMembersAsync();
        await StopMemberAsync(1);
        await using var hosts = new EmbeddedHostHarness();
        var host = hosts.BuildHost(configure: options =>
        {
            options.Members.Add(_memberConfigEntries[0] with { Data = "empty" });
            options.DiscoveryPeriod = LongDiscoveryPeriod;
        });
        await _clock.RunUntilAsync(host.StartAsync(TestCancellationToken));

        var cluster = await EmbeddedHostHarness.GetOrdoClient(host).DescribeClusterAsync(TestCancellationToken);
        Assert.Null(cluster.Id);
        Assert.Equal(2, await AllocateIdAsync(2));
    }

    [Fact]
    public async Task Member_without_a_peer_port_skips_the_discovery_period()
    {
        await using var hosts = new EmbeddedHostHarness();
        var host = await hosts
            .StartHostAsync(configure: options => options.DiscoveryPeriod = LongDiscoveryPeriod)
            .WaitAsync(Eventually.DefaultTimeout, TestCancellationToken);
        Assert.Equal(
            1,
            await EmbeddedHostHarness.GetOrdoClient(host).GetSequence("orders").NextAsync(TestCancellationToken)
        );
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_runningServers.Keys.ToList().Select(StopMemberAsync));
        _folder.Dispose();
    }

    private MemberHost GetMemberHost(int id) => _runningServers[id].MemberHost;

    /// <summary>
    /// Starts a member with <c>bootstrap</c> enabled. Its configuration lists <paramref name="configuredMembers"/>
    /// members.
    /// </summary>
    private async Task StartMemberAsync(
        int id,
        int configuredMembers,
        string clusterName = "",
        TimeSpan discoveryPeriod = default
    )
    {
        var options = new OrdoMemberOptions
        {
            MemberId = id,
            Clock = _clock,
            Members = [.. _memberConfigEntries.Take(configuredMembers)],
            DataDirectory = _memberConfigEntries[id - 1].Data,
            Bootstrap = true,
            ClusterName = clusterName,
            DiscoveryPeriod = discoveryPeriod,
            ElectionTimeoutMin = TimeSpan.FromMilliseconds(500),
            ElectionTimeoutMax = TimeSpan.FromMilliseconds(1500),
            TlsFiles = _tlsFilePaths,
        };
        _runningServers[id] = OrdoServer.Build(options, NullLoggerFactory.Instance);
        await _runningServers[id].StartAsync(TestCancellationToken);
    }

    private async Task BootstrapThreeMembersAsync(string clusterName = "")
    {
        foreach (var member in _memberConfigEntries)
        {
            await StartMemberAsync(member.Id, configuredMembers: 3, clusterName);
        }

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
        _clock.AdvanceUntilAsync(
            $"{count} voters",
            async () =>
                (await GetMemberHost(1).GetClusterStatusAsync()).Members.Count(member => member.IsVoter) == count,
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
        Assert.Equal(DirectoryState.DuplicateCluster, GetMemberHost(id).DirectoryState);
        Assert.NotNull((await GetMemberHost(id).ReadAsync(_ => true, local: true, Eventually.DefaultTimeout)).Failure);
    }

    /// <summary>
    /// Sends a member an unencrypted handshake that appears to come from an older cluster. The handshake claims that
    /// the older cluster has a leader and includes this member.
    /// </summary>
    private async Task SendHandshakeOfOlderClusterAsync(int id)
    {
        var (from, to) = (new MemberId(9), new MemberId(id));
        var directoryIds = new[] { from, to }.ToDictionary(member => member, _ => Guid.NewGuid());
        var handshake = new Handshake(
            from,
            to,
            directoryIds[from],
            ClusterConfiguration.CreateInitial(Guid.NewGuid(), directoryIds),
            SenderSupportsTls: true
        )
        {
            ClusterOrigin = new ClusterOrigin(CreatedAtUnixMs: 1, WasCreatedByBootstrap: true),
            HasLeader = true,
        };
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
        var now = DateTimeOffset.UtcNow;
        using var caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var caRequest = new CertificateRequest("CN=ca", caKey, HashAlgorithmName.SHA256);
        caRequest.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var ca = caRequest.CreateSelfSigned(now.AddDays(-2), now.AddDays(2));

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=member", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        OidCollection serverAndClient = [new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")];
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(serverAndClient, critical: false));
        using var certificate = request.Create(ca, now.AddDays(-1), now.AddDays(1), serialNumber: [1]);

        var files = new TlsFilePaths(_folder["member.pem"], _folder["member.key"], _folder["ca.pem"]);
        File.WriteAllText(files.CertificatePath, certificate.ExportCertificatePem());
        File.WriteAllText(files.PrivateKeyPath, key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(files.CaPath, ca.ExportCertificatePem());
        return files;
    }
}
