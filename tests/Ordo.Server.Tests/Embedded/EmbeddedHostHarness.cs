using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.Server.Options;

namespace Ordo.Server.Tests.Embedded;

/// <summary>Creates hosts that each embed a member, with their data in one temporary directory.</summary>
internal sealed class EmbeddedHostHarness : IAsyncDisposable
{
    private readonly TemporaryFolder _temporaryFolder = new();
    private readonly List<IHost> _hosts = [];

    /// <summary>The environment of the hosts that are built from now on.</summary>
    public string EnvironmentName { get; set; } = Environments.Development;

    /// <summary>Creates and returns the content root directory of a host.</summary>
    public string GetContentRoot(int hostNumber = 1) =>
        Directory.CreateDirectory(_temporaryFolder[$"program-{hostNumber}"]).FullName;

    /// <summary>Builds a host without starting it.</summary>
    public IHost BuildHost(
        Dictionary<string, string?>? configuration = null,
        Action<OrdoMemberOptions>? configure = null,
        int hostNumber = 1,
        Action<IServiceCollection>? configureServices = null
    )
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new HostApplicationBuilderSettings
            {
                ContentRootPath = GetContentRoot(hostNumber),
                EnvironmentName = EnvironmentName,
            }
        );
        builder.Configuration.AddInMemoryCollection(configuration ?? []);
        builder.AddOrdoMember(configure);
        configureServices?.Invoke(builder.Services);
        var host = builder.Build();
        _hosts.Add(host);
        return host;
    }

    /// <summary>Builds and starts a host.</summary>
    public async Task<IHost> StartHostAsync(
        Dictionary<string, string?>? configuration = null,
        Action<OrdoMemberOptions>? configure = null,
        int hostNumber = 1,
        Action<IServiceCollection>? configureServices = null
    )
    {
        var host = BuildHost(configuration, configure, hostNumber, configureServices);
        await host.StartAsync(TestContext.Current.CancellationToken);
        return host;
    }

    public static IOrdoClient GetOrdoClient(IHost host) => host.Services.GetRequiredService<IOrdoClient>();

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await ((IAsyncDisposable)host).DisposeAsync();
        }

        _temporaryFolder.Dispose();
    }
}
