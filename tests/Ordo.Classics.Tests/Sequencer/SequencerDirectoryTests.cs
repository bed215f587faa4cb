using Ordo.Classics.Core.Sequencer;
using Ordo.Classics.Hosting;
using Ordo.Classics.Sequencer;
using Ordo.CommandLine;

namespace Ordo.Classics.Tests.Sequencer;

/// <summary>From which ID the sequencer continues, given its data directory and its options.</summary>
public sealed class SequencerDirectoryTests : IDisposable
{
    private const int Port = 7000;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Only_the_first_start_with_external_servers_requires_continue_after()
    {
        AssertRejected("has no counter", () => StartAndGetCounter(hasExternalServers: true));
        Assert.Equal(0, StartAndGetCounter(hasExternalServers: true, continueAfter: 0));
        Assert.Equal(0, StartAndGetCounter(hasExternalServers: true));
    }

    [Fact]
    public void Continue_after_raises_the_counter_but_never_lowers_it()
    {
        Assert.Equal(5, StartAndGetCounter(hasExternalServers: true, continueAfter: 5));
        Assert.Equal(9, StartAndGetCounter(hasExternalServers: true, continueAfter: 9));
        AssertRejected("already at 9", () => StartAndGetCounter(hasExternalServers: true, continueAfter: 0));
    }

    [Fact]
    public void Too_low_continue_after_is_raised_to_the_position_of_local_servers()
    {
        StoreDeliveredId(7);
        AssertRejected("has delivered ID 7", () => StartAndGetCounter(hasExternalServers: false));
        Assert.Equal(7, StartAndGetCounter(hasExternalServers: false, continueAfter: 3));
    }

    [Fact]
    public void Stray_ID_before_the_first_request_is_not_mistaken_for_a_lost_counter()
    {
        StartAndGetCounter(hasExternalServers: false);
        StoreDeliveredId(1);
        Assert.Equal(1, StartAndGetCounter(hasExternalServers: false));
    }

    private static void AssertRejected(string reason, Action action) =>
        Assert.Contains(reason, Assert.Throws<CommandException>(action).Message, StringComparison.Ordinal);

    /// <summary>Opens the directory as the sequencer does, and returns the counter that is then stored.</summary>
    private long StartAndGetCounter(bool hasExternalServers, long? continueAfter = null)
    {
        new DataDirectory(_folder.Path)
            .OpenSequencerJournal([Port], window: 1, hasExternalServers, continueAfter, out _)
            .Dispose();
        using var journal = Journal.Open(_folder["sequencer"], out var records);
        return SequencerStateRecord.Read(records).LastIssuedId;
    }

    private void StoreDeliveredId(long id)
    {
        using var journal = new DataDirectory(_folder.Path).OpenServerJournal(Port, out _);
        journal.WriteBatch([new ServerStateRecord(id).ToBytes()], replacesRecords: true);
    }
}
