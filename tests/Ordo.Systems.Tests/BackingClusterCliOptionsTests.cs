using System.CommandLine;
using System.Diagnostics;
using Ordo.CommandLine;

namespace Ordo.Systems.Tests;

[Kind(TestKind.RealTime)]
public sealed class BackingClusterCliOptionsTests : IDisposable
{
    private readonly TemporaryFolder _temporaryDataFolder = new();
    private readonly BackingClusterCliOptions _options = new("games");

    public void Dispose() => _temporaryDataFolder.Dispose();

    [Fact]
    public async Task Starts_a_persistent_embedded_member_when_no_server_is_specified()
    {
        var parseResult = Parse("--data", _temporaryDataFolder.Path);
        for (var id = 1; id <= 2; id++)
        {
            await using var cluster = await _options.ConnectOrStartEmbeddedAsync(
                parseResult,
                TestContext.Current.CancellationToken
            );
            Assert.Equal(
                id,
                await cluster
                    .Client.GetSequence("ids")
                    .NextAsync(cancellationToken: TestContext.Current.CancellationToken)
            );
        }
    }

    [Fact]
    [Tier(TestTier.Integration)] // This test is slow, because it waits for the default timeout of 10 seconds.
    public async Task Unreachable_cluster_fails_with_a_one_line_error()
    {
        var server = $"127.0.0.1:{TestPortAllocator.AllocateTcp()}";
        var failure = await Assert.ThrowsAsync<CommandException>(() =>
            _options.ConnectOrStartEmbeddedAsync(Parse("--server", server), TestContext.Current.CancellationToken)
        );
        Assert.Equal(
            $"No cluster member responded at {server}. Check the address, or start a cluster with 'ordo up'.",
            failure.Message
        );
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Connect_waits_for_the_full_timeout()
    {
        var timeout = TimeSpan.FromSeconds(5);
        var unreachable = new HostAndPort("127.0.0.1", TestPortAllocator.AllocateTcp());
        var stopwatch = Stopwatch.StartNew();

        await Assert.ThrowsAsync<CommandException>(() =>
            BackingCluster.ConnectAsync(unreachable, timeout, TestContext.Current.CancellationToken)
        );

        // Check only the minimum elapsed time. A check of the maximum could fail on a slow machine.
        Assert.True(stopwatch.Elapsed > timeout * 0.8, $"It gave up after {stopwatch.Elapsed}.");
    }

    private ParseResult Parse(params string[] arguments) =>
        new RootCommand { _options.DataDirectoryOption, _options.ExternalClusterOption }.Parse(arguments);
}
