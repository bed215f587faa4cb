using Ordo.CommandLine;
using Ordo.Systems.PrimarySequencer;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Tests.PrimarySequencer;

public sealed class SequencerDataDirectoryTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    private IdClusterDataDirectory DataDirectory => new(_tempFolder.Path);

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public void Startup_continues_above_the_state_of_removed_servers()
    {
        WriteServerJournal(
            1,
            new PersistedServerState(OrderingProtocol.Primary, ServerCount: 3, View: 1, LastIssuedId: 10)
        );
        WriteServerJournal(
            2,
            new PersistedServerState(OrderingProtocol.Primary, ServerCount: 3, View: 5, LastIssuedId: 70)
        );
        WriteServerJournal(
            3,
            new PersistedServerState(OrderingProtocol.Primary, ServerCount: 3, View: 6, LastIssuedId: 69)
        );
        DataDirectory.SynchronizeServerStates(OrderingProtocol.Primary, serverCount: 1);

        using var journal = DataDirectory.OpenServerJournal(1, OrderingProtocol.Primary, serverCount: 1, out var state);
        Assert.Equal(70, state!.LastIssuedId);
        Assert.True(state.View > 6);

        // A restart with the old three-server configuration must be rejected, because servers 2 and 3 could form a
        // quorum without server 1.
        AssertRejected("last used with 1 servers", () =>
            DataDirectory.OpenServerJournal(2, OrderingProtocol.Primary, serverCount: 3, out _)
        );
    }

    [Fact]
    public void Startup_fails_if_missing_directories_may_contain_the_last_id()
    {
        WriteServerJournal(
            3,
            new PersistedServerState(OrderingProtocol.Primary, ServerCount: 3, View: 1, LastIssuedId: 10)
        );
        AssertRejected("only 1 of the 3 servers", () =>
            DataDirectory.SynchronizeServerStates(OrderingProtocol.Primary, serverCount: 3)
        );
    }

    [Fact]
    public void Startup_fails_while_a_server_of_the_previous_run_is_running()
    {
        using var running = DataDirectory.OpenServerJournal(5, OrderingProtocol.Primary, serverCount: 5, out _);
        AssertRejected("in use", () => DataDirectory.SynchronizeServerStates(OrderingProtocol.Primary, serverCount: 3));
    }

    [Fact]
    public void Single_server_cannot_change_the_protocol()
    {
        WriteServerJournal(
            1,
            new PersistedServerState(OrderingProtocol.Primary, ServerCount: 3, View: 1, LastIssuedId: 10)
        );
        AssertRejected("--protocol primary", () =>
            DataDirectory.OpenServerJournal(1, OrderingProtocol.Multicast, serverCount: 3, out _)
        );
    }

    [Fact]
    public void Rejects_a_directory_of_the_topic_based_version()
    {
        Directory.CreateDirectory(_tempFolder["server-1"]);
        File.WriteAllText(_tempFolder["server-1/member"], "");
        AssertRejected("incompatible format", () =>
            DataDirectory.SynchronizeServerStates(OrderingProtocol.Primary, serverCount: 3)
        );
        AssertRejected("incompatible format", () =>
            DataDirectory.OpenServerJournal(1, OrderingProtocol.Primary, serverCount: 3, out _)
        );
    }

    [Fact]
    public void Rejects_a_journal_of_another_system()
    {
        WriteServerJournal(1, [1, 2, 3]);
        AssertRejected("another system", () =>
            DataDirectory.SynchronizeServerStates(OrderingProtocol.Primary, serverCount: 3)
        );
    }

    private static void AssertRejected(string reason, Action action) =>
        Assert.Contains(reason, Assert.Throws<CommandException>(action).Message, StringComparison.Ordinal);

    private void WriteServerJournal(int server, PersistedServerState state) =>
        WriteServerJournal(server, state.Encode());

    private void WriteServerJournal(int server, byte[] record)
    {
        using var journal = Journal.Open(_tempFolder[$"server-{server}"], out _);
        journal.WriteBatch([record], replacesRecords: true);
    }
}
