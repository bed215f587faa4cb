using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Server.Embedded;
using Ordo.Server.Options;
using Ordo.Server.Tests.Embedded;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.SaturatedPool;

/// <summary>Runs a member with TLS in this process, and a client in a process whose thread pool is blocked.</summary>
[Kind(TestKind.RealTime)]
[Part(TestPart.Variants)]
public sealed class SaturatedPoolTests : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly EmbeddedHostHarness _hosts = new();
    private readonly int _port = TestPortAllocator.AllocateTcp();
    private IHost _host = null!;

    public async ValueTask InitializeAsync()
    {
        SelfSignedCertificate.GeneratePemFiles(_folder.Path);
        await StartMemberAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _hosts.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Lease_is_renewed_across_a_restart_and_its_loss_is_reported()
    {
        await using var application = Start(nameof(SaturatedPoolScenarios.HoldLockUntilLost));
        var leaseId = ulong.Parse(await application.WaitForOutputLineAsync(_ => true), CultureInfo.InvariantCulture);
        await WaitForRenewalAsync(leaseId);

        await StopMemberAsync();
        await StartMemberAsync();
        await WaitForRenewalAsync(leaseId);
        application.ThrowIfExited();

        await StopMemberAsync();
        (await application.WaitForResultAsync()).AssertSuccess();
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public Task Loss_is_reported_with_an_embedded_member() =>
        RunAsync(nameof(SaturatedPoolScenarios.LoseEmbeddedLocks));

    [Fact]
    public Task Synchronous_calls_that_occupy_the_pool_succeed() =>
        RunAsync(nameof(SaturatedPoolScenarios.CallSynchronously));

    [Fact]
    public Task Lock_contract_holds() => RunAsync(nameof(SaturatedPoolScenarios.RunLockContract));

    private async Task RunAsync(string scenario)
    {
        await using var application = Start(scenario);
        (await application.WaitForResultAsync()).AssertSuccess();
    }

    private TestChildProcess Start(string scenario)
    {
        var assembly = typeof(StartupHook).Assembly.Location;
        var environment = new Dictionary<string, string> { ["DOTNET_STARTUP_HOOKS"] = assembly };
        return TestChildProcess.Start(
            _folder.Path,
            "dotnet",
            [assembly, scenario, $"https://127.0.0.1:{_port}"],
            environment
        );
    }

    private async Task StartMemberAsync() =>
        _host = await _hosts.StartHostAsync(configure: options =>
        {
            options.ApiPort = _port;
            options.FirstAdminToken = SaturatedPoolScenarios.Token;
            options.TlsFiles = new TlsFilePaths(_folder["certificate.pem"], _folder["key.pem"], CaPath: "");
        });

    private async Task StopMemberAsync()
    {
        await _host.StopAsync(TestContext.Current.CancellationToken);
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    private async Task WaitForRenewalAsync(ulong leaseId)
    {
        var member = _host.Services.GetRequiredService<EmbeddedMember>().MemberHost!;
        var previous = await GetRenewalPositionAsync();
        await Eventually.TrueAsync("a renewal", async () => await GetRenewalPositionAsync() > previous);

        async Task<ulong> GetRenewalPositionAsync()
        {
            var lease = await member.ReadAsync(
                state => state.Leases.Find(leaseId),
                local: false,
                Eventually.DefaultTimeout
            );
            return Assert.NotNull(lease.Value).RenewalPosition;
        }
    }
}
