using Ordo.Classics.Core.Sequencer;
using Ordo.Classics.Hosting;
using Ordo.Classics.Sequencer;
using Ordo.CommandLine;

namespace Ordo.Classics.Tests.Sequencer;

/// <summary>Tests how the sequencer determines its next ID at startup from its data directory and options.</summary>
public sealed class SequencerDirectoryTests : IDisposable
{
    private const int DeliveryServerPort = 7000;

    private readonly TemporaryFolder _tempFolder = new();

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public void Only_the_first_start_with_external_servers_requires_continue_after()
    {
        AssertRejected("has no counter", () => OpenJournalAndGetLastIssuedId(hasExternalServers: true));
        Assert.Equal(0, OpenJournalAndGetLastIssuedId(hasExternalServers: true, continueAfter: 0));
        Assert.Equal(0, OpenJournalAndGetLastIssuedId(hasExternalServers: true));
    }

    [Fact]
    public void Continue_after_raises_the_counter_but_never_lowers_it()
    {
        Assert.Equal(5, OpenJournalAndGetLastIssuedId(hasExternalServers: true, continueAfter: 5));
        Assert.Equal(9, OpenJournalAndGetLastIssuedId(hasExternalServers: true, continueAfter: 9));
        AssertRejected("already at 9", () => OpenJournalAndGetLastIssuedId(hasExternalServers: true, continueAfter: 0));
    }

    [Fact]
    public void Too_low_continue_after_is_raised_to_the_position_of_local_servers()
    {
        WriteDeliveredIdToServerJournal(7);
        AssertRejected("has delivered ID 7", () => OpenJournalAndGetLastIssuedId(hasExternalServers: false));
        Assert.Equal(7, OpenJournalAndGetLastIssuedId(hasExternalServers: false, continueAfter: 3));
    }

    [Fact]
    public void Stray_ID_before_the_first_request_is_not_mistaken_for_a_lost_counter()
    {
        OpenJournalAndGetLastIssuedId(hasExternalServers: false);
        WriteDeliveredIdToServerJournal(1);
        Assert.Equal(1, OpenJournalAndGetLastIssuedId(hasExternalServers: false));
    }

    private static void AssertRejected(string reason, Action action) =>
        Assert.Contains(reason, Assert.Throws<CommandException>(action).Message, StringComparison.Ordinal);

    /// <summary>
    /// Opens the data directory as the sequencer does at startup. Returns the last issued ID according to the journal.
    /// </summary>
    private long OpenJournalAndGetLastIssuedId(bool hasExternalServers, long? continueAfter = null)
    {
        new SequencerDataDirectory(_tempFolder.Path)
            .OpenJournalAndRestoreSequencer([DeliveryServerPort], window: 1, hasExternalServers, continueAfter, out _)
            .Dispose();
        using var journal = Journal.Open(_tempFolder["sequencer"], out var records);
        return SequencerStateRecord.ReadLatest(records).LastIssuedId;
    }

    private void WriteDeliveredIdToServerJournal(long id)
    {
        using var journal = new SequencerDataDirectory(_tempFolder.Path).OpenJournalAndRestoreServer(
            DeliveryServerPort,
            out _
        );
        journal.WriteBatch([new DeliveryServerStateRecord(id).ToBytes()], replacesRecords: true);
    }
}
