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

/// <summary>Members on real ports lose their data and start again with <c>bootstrap</c> on.</summary>
public sealed class SecondClusterTests : IAsyncDisposable
{
    /// <summary>A discovery period that does not end during a test.</summary>
    private static readonly TimeSpan Endless = TimeSpan.FromMinutes(10);

    private readonly TemporaryFolder _folder = new();
    private readonly IReadOnlyList<MemberEntry> _members;
    private readonly Dictionary<int, OrdoServer> _running = [];
    private TlsFiles _tls = new("", "", "");

    public SecondClusterTests() => _members = Cluster.MembersIn(_folder, 3);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("")]
    [InlineData("orders")]
    [Tier(TestTier.Integration)]
    public async Task The_first_member_of_a_grown_cluster_rejoins_instead_of_bootstrapping(string name)
    {
        await StartAsync(1, configured: 1, name);
        Assert.Equal(1, await NextAsync(1));
        foreach (var id in new[] { 2, 3 })
        {
            await StartAsync(id, configured: 3, name);
            var address = $"127.0.0.1:{_members[id - 1].PeerPort}";
            await Until.TrueAsync($"member {id} is added", async () =>
            {
                await HostOf(1).AddAsync(Principal.System, address, isLearner: false, Until.Limit);
                return HostOf(id).FormationState == FormationState.Formed;
            });
            Assert.Equal(id, await NextAsync(id));
        }

        await Until.TrueAsync("all members vote", async () =>
            (await HostOf(1).ClusterAsync()).Members.All(member => member.Voter)
        );
        await LoseDataAsync(1);
        await StartAsync(1, configured: 1, name, Endless);
        await UntilStateAsync(1, FormationState.Emptied);

        await Until.TrueAsync("member 1 is replaced", async () =>
            await HostOf(2).ChangeAsync(Principal.System, new MemberChange.Replace(1), Until.Limit) is null
            || await HostOf(3).ChangeAsync(Principal.System, new MemberChange.Replace(1), Until.Limit) is null
        );
        Assert.Equal(4, await NextAsync(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tier(TestTier.Integration)]
    public async Task A_cluster_that_was_bootstrapped_while_the_existing_one_was_down_stops_for_good(bool isSecure)
    {
        _tls = isSecure ? CreateCertificates() : _tls;
        await BootstrapThreeAsync();
        await StopAsync(2);
        await StopAsync(3);
        await LoseDataAsync(1);
        await StartAsync(1, configured: 1);
        Assert.Equal(1, await NextAsync(1));

        await StartAsync(2, configured: 3);
        await StartAsync(3, configured: 3);
        await UntilStateAsync(1, FormationState.Duplicate);
        await AssertStoppedAsync(1);
        Assert.Equal(2, await NextAsync(2));

        await StopAsync(2);
        await StopAsync(3);
        await StopAsync(1);
        await StartAsync(1, configured: 1);
        await AssertStoppedAsync(1);
    }

    [Fact]
    public async Task All_members_of_a_duplicate_cluster_stop_when_one_of_them_finds_the_existing_cluster()
    {
        await BootstrapThreeAsync();

        // A member ignores the handshake while it knows no leader.
        await Until.TrueAsync("member 1 stops", async () =>
        {
            await SendHandshakeOfOlderClusterAsync(1);
            return HostOf(1).FormationState == FormationState.Duplicate;
        });
        foreach (var id in new[] { 1, 2, 3 })
        {
            await UntilStateAsync(id, FormationState.Duplicate);
            await AssertStoppedAsync(id);
        }
    }

    [Fact]
    public async Task A_peer_without_a_certificate_cannot_stop_a_secured_cluster()
    {
        _tls = CreateCertificates();
        await StartAsync(1, configured: 1);
        Assert.Equal(1, await NextAsync(1));
        await SendHandshakeOfOlderClusterAsync(1);
        Assert.Equal(2, await NextAsync(1));
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task A_wiped_quorum_of_a_named_cluster_does_not_bootstrap_beside_the_last_member()
    {
        await BootstrapThreeAsync("orders");
        await Until.TrueAsync("member 3 remembers the others", () =>
            Enumerable.Range(1, 2).All(id => ((IPeerHost)HostOf(3)).HelloTo(new MemberId(id)).Remembered?.Boot > 0)
        );
        await LoseDataAsync(1);
        await LoseDataAsync(2);
        await StartAsync(1, configured: 3, "orders");
        await StartAsync(2, configured: 3, "orders");
        await UntilStateAsync(1, FormationState.Emptied);
        await UntilStateAsync(2, FormationState.Emptied);
    }

    [Fact]
    public async Task An_embedded_member_with_default_settings_does_not_bootstrap_beside_its_cluster()
    {
        await BootstrapThreeAsync();
        await StopAsync(1);
        await using var programs = new HostedPrograms();
        var program = programs.Build(configure: options =>
        {
            options.Members.Add(_members[0] with { Data = "empty" });
            options.DiscoveryPeriod = Endless;
        });
        await program.StartAsync(Cancellation).WaitAsync(Until.Limit, Cancellation);

        var cluster = await HostedPrograms.ClientOf(program).DescribeClusterAsync(Cancellation);
        Assert.Null(cluster.Id);
        Assert.Equal(2, await NextAsync(2));
    }

    [Fact]
    public async Task A_member_without_a_peer_port_does_not_listen()
    {
        await using var programs = new HostedPrograms();
        var program = await programs
            .StartAsync(configure: options => options.DiscoveryPeriod = Endless)
            .WaitAsync(Until.Limit, Cancellation);
        Assert.Equal(1, await HostedPrograms.ClientOf(program).Sequence("orders").NextAsync(Cancellation));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_running.Values.Select(server => server.DisposeAsync().AsTask()));
        _folder.Dispose();
    }

    private MemberHost HostOf(int id) => _running[id].Host;

    /// <summary>Starts a member with <c>bootstrap</c> on, whose configuration lists the first few members.</summary>
    private async Task StartAsync(int id, int configured, string name = "", TimeSpan discovery = default)
    {
        var options = new OrdoMemberOptions
        {
            Member = id,
            Members = [.. _members.Take(configured)],
            DataDirectory = _members[id - 1].Data,
            Bootstrap = true,
            ClusterName = name,
            DiscoveryPeriod = discovery,
            ElectionTimeoutMin = TimeSpan.FromMilliseconds(500),
            ElectionTimeoutMax = TimeSpan.FromMilliseconds(1500),
            Tls = _tls,
        };
        _running[id] = OrdoServer.Build(options, NullLoggerFactory.Instance);
        await _running[id].StartAsync(Cancellation);
    }

    private async Task BootstrapThreeAsync(string name = "")
    {
        foreach (var member in _members)
        {
            await StartAsync(member.Id, configured: 3, name);
        }

        foreach (var member in _members)
        {
            Assert.Equal(1, await NextAsync(member.Id, key: "first"));
        }
    }

    private async Task StopAsync(int id)
    {
        _running.Remove(id, out var server);
        await server!.DisposeAsync();
    }

    private async Task LoseDataAsync(int id)
    {
        await StopAsync(id);
        Directory.Delete(_members[id - 1].Data, recursive: true);
    }

    private Task UntilStateAsync(int id, FormationState state) =>
        Until.TrueAsync($"member {id} is in the state {state}", () => HostOf(id).FormationState == state);

    /// <summary>Retries with one idempotency key until the member issues a number.</summary>
    private async Task<long> NextAsync(int id, string? key = null)
    {
        var command = new NextCommand("orders", Key: key ?? $"{Guid.NewGuid()}");
        CommandOutcome outcome = default;
        await Until.TrueAsync($"member {id} issues a number", async () =>
        {
            outcome = await HostOf(id).SubmitAsync(Principal.System, command, session: null, TimeSpan.FromSeconds(5));
            return outcome.Failure is null;
        });
        return outcome.Result.First;
    }

    private async Task AssertStoppedAsync(int id)
    {
        var write = await HostOf(id)
            .SubmitAsync(Principal.System, new NextCommand("orders"), session: null, Until.Limit);
        Assert.Contains("bootstrapped beside the existing", write.Failure?.Reason, StringComparison.Ordinal);
        Assert.NotNull((await HostOf(id).ReadAsync(_ => true, local: true, Until.Limit)).Failure);
    }

    /// <summary>Sends, without TLS, the handshake of an older cluster that has a leader and lists the member.</summary>
    private async Task SendHandshakeOfOlderClusterAsync(int id)
    {
        var (from, to) = (new MemberId(9), new MemberId(id));
        var marks = new[] { from, to }.ToDictionary(member => member, _ => Guid.NewGuid());
        var hello = new Hello(from, to, marks[from], Roster.Formed(Guid.NewGuid(), marks), IsSecure: true)
        {
            Origin = new ClusterOrigin(UnixMs: 1, IsBootstrapped: true),
            HasLeader = true,
        };
        var frame = new ByteWriter();
        HelloCodec.Write(frame, hello);

        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _members[id - 1].PeerPort, Cancellation);
        await client.GetStream().WriteAsync(frame.WrittenMemory, Cancellation);
        await client.GetStream().ReadExactlyAsync(new byte[1], Cancellation); // The member responds after deciding.
    }

    /// <summary>Writes a CA and one certificate that all members use.</summary>
    private TlsFiles CreateCertificates()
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

        var files = new TlsFiles(_folder["member.pem"], _folder["member.key"], _folder["ca.pem"]);
        File.WriteAllText(files.Certificate, certificate.ExportCertificatePem());
        File.WriteAllText(files.Key, key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(files.Authority, ca.ExportCertificatePem());
        return files;
    }
}
