using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.Server;

namespace Ordo.Api.Tests;

/// <summary>Hosts a member without the optional projects. This test project references neither of them.</summary>
[Kind(TestKind.RealTime)]
public sealed class OptionalPartTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken TestToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Member_issues_IDs_without_the_optional_projects()
    {
        Assert.Empty(Directory.GetFiles(AppContext.BaseDirectory, "Ordo.Server.Etcd.dll"));
        Assert.Empty(Directory.GetFiles(AppContext.BaseDirectory, "Ordo.Server.ZooKeeper.dll"));
        using var host = BuildHost(("timeout", "1m"));
        await host.StartAsync(TestToken);

        var tickets = host.Services.GetRequiredService<IOrdoClient>().GetSequence("tickets");

        Assert.Equal(1, await tickets.NextAsync(cancellationToken: TestToken));
        Assert.Equal(2, await tickets.NextAsync(cancellationToken: TestToken));
        await host.StopAsync(TestToken);
    }

    [Fact]
    public async Task Etcd_settings_name_the_missing_package() =>
        await AssertStartFailsAsync("options.AddEtcdBackend()", ("backend", "etcd"), ("etcd:servers", "localhost:1"));

    [Fact]
    public async Task ZooKeeper_port_names_the_missing_package() =>
        await AssertStartFailsAsync("options.AddZooKeeperFrontEnd()", ("zookeeper:port", "2181"));

    public void Dispose() => _folder.Dispose();

    private async Task AssertStartFailsAsync(string advice, params (string Key, string Value)[] settings)
    {
        using var host = BuildHost(settings);

        var failure = await Assert.ThrowsAsync<ServerStartException>(() => host.StartAsync(TestToken));

        Assert.Contains(advice, failure.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    private IHost BuildHost(params (string Key, string Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { ContentRootPath = _folder.Path, EnvironmentName = Environments.Development }
        );
        builder.Configuration.AddInMemoryCollection(
            settings.Select(setting => KeyValuePair.Create($"Ordo:{setting.Key}", (string?)setting.Value))
        );
        return builder.AddOrdoMember().Build();
    }
}
