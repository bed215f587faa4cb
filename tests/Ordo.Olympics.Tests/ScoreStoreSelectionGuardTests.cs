using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Olympics.Api;
using Ordo.Olympics.Commands;
using Ordo.Olympics.Core;
using Ordo.Testing;

namespace Ordo.Olympics.Tests;

/// <summary>
/// Tests which score store, files or replicated state, a server may use when it starts after all servers have stopped.
/// </summary>
[Kind(TestKind.RealTime)]
public sealed class ScoreStoreSelectionGuardTests : IAsyncLifetime
{
    private OrdoTestMember _ordoTestMember = null!;
    private IReplica<ReplicatedServerRegistry> _registryReplica = null!;
    private ServerRegistry _serverRegistry = null!;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _ordoTestMember = await OrdoTestMember.StartAsync();
        _registryReplica = await _ordoTestMember
            .Client.GetTopic("olympics-servers")
            .JoinAsync<ReplicatedServerRegistry>();
        var stopped = new ServerEntry(
            $"127.0.0.1:{TestPortAllocator.AllocateTcp()}",
            ServerTier.Database,
            Incarnation: 1,
            ClockOffset: 0
        );
        await _registryReplica.SubmitAsync(new RegistryChange.Heartbeat(stopped));
        _serverRegistry = new ServerRegistry(_registryReplica, stopped);
    }

    public async ValueTask DisposeAsync()
    {
        await _registryReplica.DisposeAsync();
        await _ordoTestMember.DisposeAsync();
    }

    [Theory]
    [InlineData("files", "/a", "replicated", null, "add --files /a")]
    [InlineData("files", "/a", "replicated", "/b", "add --files /a")]
    [InlineData("replicated", null, "files", "/a", "first run all servers with --store replicated --files DIR")]
    public async Task Store_switch_that_would_lose_the_scores_is_rejected(
        string oldStore,
        string? oldDirectory,
        string newStore,
        string? newDirectory,
        string advice
    )
    {
        await CreateGuardAndRegisterStoreAsync(oldStore, oldDirectory);

        var error = await Assert.ThrowsAsync<CommandException>(() =>
            CreateGuardAndRegisterStoreAsync(newStore, newDirectory)
        );

        Assert.Contains(advice, error.Message, StringComparison.Ordinal);
        Assert.Equal((oldStore, oldDirectory), _serverRegistry.Read(state => (state.Store, state.ScoreDirectory)));
    }

    [Fact]
    public async Task A_switch_with_the_same_directory_succeeds_and_stops_a_server_that_missed_it()
    {
        var oldGuard = await CreateGuardAndRegisterStoreAsync("replicated", "/a");
        var watching = oldGuard.ThrowWhenStoreSwitchesAsync(TestCancellationToken);
        Assert.False(watching.IsCompleted);

        await CreateGuardAndRegisterStoreAsync("files", "/a");

        var error = await Assert.ThrowsAsync<CommandException>(() =>
            watching.WaitAsync(Eventually.DefaultTimeout, TestCancellationToken)
        );
        Assert.Contains("switched to --store files", error.Message, StringComparison.Ordinal);
    }

    private async Task<ScoreStoreSelectionGuard> CreateGuardAndRegisterStoreAsync(string store, string? directory)
    {
        var guard = new ScoreStoreSelectionGuard(_serverRegistry, store, directory);
        await guard.RegisterOrSwitchStoreAsync(ServerTier.Database, TestCancellationToken);
        return guard;
    }
}
