using Ordo.Classics.Core.Primary;
using Ordo.Classics.Hosting;
using Ordo.Classics.Primary;
using Ordo.CommandLine;

namespace Ordo.Classics.Tests.Primary;

public sealed class DataDirectoryTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private DataDirectory Data => new(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_run_starts_above_the_servers_that_are_no_longer_configured()
    {
        Store(1, new ServerState(Protocol.Primary, Servers: 3, View: 1, LastId: 10));
        Store(2, new ServerState(Protocol.Primary, Servers: 3, View: 5, LastId: 70));
        Store(3, new ServerState(Protocol.Primary, Servers: 3, View: 6, LastId: 69));
        Data.PrepareRun(Protocol.Primary, servers: 1);

        using var journal = Data.OpenServer(1, Protocol.Primary, servers: 1, out var state);
        Assert.Equal(70, state!.LastId);
        Assert.True(state.View > 6);

        // Servers 2 and 3 are a quorum of the old configuration, so they must not run with it again.
        AssertRejected("last used with 1 servers", () => Data.OpenServer(2, Protocol.Primary, servers: 3, out _));
    }

    [Fact]
    public void A_run_does_not_start_if_the_missing_directories_may_have_held_the_last_id()
    {
        Store(3, new ServerState(Protocol.Primary, Servers: 3, View: 1, LastId: 10));
        AssertRejected("only 1 of the 3 servers", () => Data.PrepareRun(Protocol.Primary, servers: 3));
    }

    [Fact]
    public void A_run_does_not_start_while_a_server_of_the_last_run_is_running()
    {
        using var running = Data.OpenServer(5, Protocol.Primary, servers: 5, out _);
        AssertRejected("in use", () => Data.PrepareRun(Protocol.Primary, servers: 3));
    }

    [Fact]
    public void A_single_server_cannot_change_the_protocol()
    {
        Store(1, new ServerState(Protocol.Primary, Servers: 3, View: 1, LastId: 10));
        AssertRejected("--protocol primary", () => Data.OpenServer(1, Protocol.Multicast, servers: 3, out _));
    }

    [Fact]
    public void A_directory_of_the_topic_based_version_is_rejected()
    {
        Directory.CreateDirectory(_folder["server-1"]);
        File.WriteAllText(_folder["server-1/member"], "");
        AssertRejected("topic-based version", () => Data.PrepareRun(Protocol.Primary, servers: 3));
        AssertRejected("topic-based version", () => Data.OpenServer(1, Protocol.Primary, servers: 3, out _));
    }

    [Fact]
    public void A_journal_of_another_system_is_rejected()
    {
        Store(1, [1, 2, 3]);
        AssertRejected("another system", () => Data.PrepareRun(Protocol.Primary, servers: 3));
    }

    private static void AssertRejected(string reason, Action action) =>
        Assert.Contains(reason, Assert.Throws<CommandException>(action).Message, StringComparison.Ordinal);

    private void Store(int server, ServerState state) => Store(server, state.Encode());

    private void Store(int server, byte[] record)
    {
        using var journal = Journal.Open(_folder[$"server-{server}"], out _);
        journal.Write([record], replacesRecords: true);
    }
}
