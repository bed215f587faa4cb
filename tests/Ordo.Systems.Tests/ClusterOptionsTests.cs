using System.CommandLine;
using System.Diagnostics;
using Ordo.CommandLine;

namespace Ordo.Systems.Tests;

/// <summary>What a system stands on, as its user says it.</summary>
public sealed class ClusterOptionsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly ClusterOptions _options = new("games");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Without_a_cluster_it_has_a_member_of_its_own_that_remembers()
    {
        var parsed = Parse("--data", _folder.Path);
        for (var id = 1; id <= 2; id++)
        {
            await using var cluster = await _options.OpenAsync(parsed, TestContext.Current.CancellationToken);
            Assert.Equal(
                id,
                await cluster.Client.Sequence("ids").NextAsync(cancellationToken: TestContext.Current.CancellationToken)
            );
        }
    }

    [Fact]
    [Tier(TestTier.Integration)] // It waits for the default timeout of 10 seconds.
    public async Task A_cluster_that_is_not_there_is_one_line()
    {
        var server = $"127.0.0.1:{FreePorts.Tcp()}";
        var failure = await Assert.ThrowsAsync<CommandException>(() =>
            _options.OpenAsync(Parse("--server", server), TestContext.Current.CancellationToken)
        );
        Assert.Equal(
            $"no member of a cluster answers at {server}: 'ordo up' shows the address of each (api).",
            failure.Message
        );
    }

    [Fact]
    public async Task The_wait_for_a_cluster_lasts_as_long_as_the_timeout()
    {
        var timeout = TimeSpan.FromSeconds(5);
        var nobody = new HostAndPort("127.0.0.1", FreePorts.Tcp());
        var waited = Stopwatch.StartNew();

        await Assert.ThrowsAsync<CommandException>(() =>
            SystemCluster.JoinAsync(nobody, timeout, TestContext.Current.CancellationToken)
        );

        // A lower bound cannot fail because the machine is slow.
        Assert.True(waited.Elapsed > timeout * 0.8, $"It gave up after {waited.Elapsed}.");
    }

    private ParseResult Parse(params string[] words) => new RootCommand { _options.Data, _options.Server }.Parse(words);
}
