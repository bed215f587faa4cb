using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Ordo.Client;
using Ordo.Server.Tests.Runtime;
using Ordo.Testing;

namespace Ordo.Server.Tests.Leadership;

/// <summary>Runs several hosts against one in-memory member, and records their logs.</summary>
internal sealed class LeadershipHarness(OrdoTestMember member) : IAsyncDisposable
{
    /// <summary>This lock outlasts every test, so a takeover proves that it was released.</summary>
    public static readonly LockOptions LongLock = new() { Ttl = TimeSpan.FromHours(1) };

    private readonly List<IHost> _hosts = [];
    private readonly RecordingLogger _log = new();

    public OrdoTestMember Member => member;

    public IOrdoClient Client => member.Client;

    public static async Task<LeadershipHarness> StartAsync() => new(await OrdoTestMember.StartAsync());

    public async Task<IHost> StartHostAsync(Action<IServiceCollection> configureServices)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        var validation = new ServiceProviderOptions { ValidateOnBuild = true, ValidateScopes = true };
        builder.ConfigureContainer(new DefaultServiceProviderFactory(validation));
        builder.Logging.AddProvider(_log);
        configureServices(builder.Services.AddSingleton(Client));
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync(TestContext.Current.CancellationToken);
        return host;
    }

    public Task WaitForStandbyAsync(string lockName) =>
        Eventually.TrueAsync($"one host holds {lockName} and one waits", async () =>
            await Client.GetLock(lockName).GetAsync(cancellationToken: TestContext.Current.CancellationToken)
                is { HolderCount: 1, WaiterCount: 1 }
        );

    public Task WaitForLogAsync(string text) => _log.WaitForMessageAsync(LogLevel.Trace, text);

    public async ValueTask DisposeAsync()
    {
        member.IsAvailable = true;
        foreach (var host in _hosts)
        {
            await host.StopAsync(CancellationToken.None);
            host.Dispose();
        }

        await member.DisposeAsync();
    }
}
