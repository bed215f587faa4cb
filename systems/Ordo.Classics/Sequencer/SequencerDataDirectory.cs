using Ordo.Classics.Core.Sequencer;
using Ordo.Classics.Hosting;
using Ordo.CommandLine;

namespace Ordo.Classics.Sequencer;

/// <summary>The data directory. It contains the journals <c>sequencer</c> and <c>server-PORT</c>.</summary>
internal sealed class SequencerDataDirectory
{
    private const string SequencerDirectoryName = "sequencer";
    private const string ServerDirectoryPrefix = "server-";
    private const string EmptyDirectoryHint =
        "Choose an empty directory with --data. With an empty directory, " + "IDs start at 1.";

    private readonly string _path;

    /// <exception cref="CommandException">
    /// The directory contains files that do not belong to the sequencer system.
    /// </exception>
    public SequencerDataDirectory(string path)
    {
        _path = path;
        foreach (var entry in Directory.Exists(path) ? Directory.GetFileSystemEntries(path) : [])
        {
            var name = Path.GetFileName(entry);
            var isJournal =
                name == SequencerDirectoryName || name.StartsWith(ServerDirectoryPrefix, StringComparison.Ordinal);
            var isFromOperatingSystem = name == "lost+found" || name.StartsWith('.');
            if (!isJournal && !isFromOperatingSystem)
            {
                throw new CommandException(
                    $"The data directory {path} contains '{name}', so it belongs to another program or to an earlier "
                        + $"version of the sequencer. {EmptyDirectoryHint}"
                );
            }
        }
    }

    private string SequencerJournalPath => Path.Combine(_path, SequencerDirectoryName);

    /// <summary>Opens the sequencer's journal and restores the sequencer, so that it repeats no known ID.</summary>
    /// <remarks>
    /// The sequencer's counter may have been lost or rolled back. This method detects both cases by reading the server
    /// journals in this directory. External servers have no journals here, and the protocol cannot ask them for their
    /// last ID. If the servers are external and the counter is missing, the user must therefore pass the last issued ID
    /// with <c>--continue-after</c>.
    /// </remarks>
    /// <param name="ports">The ports of the configured servers.</param>
    /// <param name="window">How many IDs may await the acknowledgment of one server.</param>
    /// <param name="hasExternalServers">
    /// Whether the user starts the servers separately, in which case their journals are not read.
    /// </param>
    /// <param name="continueAfter">The last ID that was issued according to the user, or null.</param>
    /// <param name="node">The restored sequencer.</param>
    /// <exception cref="CommandException">A journal cannot be used, or the last ID is unknown.</exception>
    public Journal OpenJournalAndRestoreSequencer(
        IEnumerable<int> ports,
        int window,
        bool hasExternalServers,
        long? continueAfter,
        out SequencerNode node
    )
    {
        return NodeDirectory.OpenJournalAndRestoreState(SequencerJournalPath, EmptyDirectoryHint, Restore, out node);

        SequencerNode Restore(Journal journal, IReadOnlyList<byte[]> records)
        {
            var saved = SequencerStateRecord.ReadLatest(records);
            var isCounterUnknown = records.Count == 0 && continueAfter is null;
            if (isCounterUnknown && hasExternalServers)
            {
                throw new CommandException(
                    $"The sequencer does not know which ID to issue next. {SequencerJournalPath} has no counter, "
                        + "and servers that you start yourself (--external-servers) cannot report their last ID. "
                        + "If no ID has been issued yet, pass --continue-after 0. Otherwise, pass "
                        + "--continue-after with the last ID that was issued. Remove the option once the "
                        + "sequencer has started."
                );
            }

            if (continueAfter is { } lastId)
            {
                saved = AdvanceLastIssuedIdTo(lastId, saved, ports);
            }

            if (!hasExternalServers)
            {
                saved = AdvanceLastIssuedIdFromLocalServers(saved, isCounterUnknown);
            }

            // Store the counter before any server runs, even if it is 0. Anyone can send ID 1 to a server. If the
            // sequencer found that ID but no counter at its next start, it would wrongly report that the counter was
            // lost.
            var record = saved.ToBytes();
            journal.WriteBatch([record], replacesRecords: true);
            return new SequencerNode(ports, [record], window);
        }
    }

    /// <summary>Opens a server's journal and restores the server from it.</summary>
    /// <exception cref="CommandException">The journal is in use or damaged.</exception>
    public Journal OpenJournalAndRestoreServer(int port, out DeliveryServerNode node) =>
        OpenJournalAndRestoreServer(Path.Combine(_path, ServerDirectoryPrefix + port), out node);

    private static Journal OpenJournalAndRestoreServer(string directory, out DeliveryServerNode node) =>
        NodeDirectory.OpenJournalAndRestoreState(
            directory,
            EmptyDirectoryHint,
            (_, records) => new DeliveryServerNode(records),
            out node
        );

    private static SequencerStateRecord AdvanceLastIssuedIdTo(
        long lastId,
        SequencerStateRecord saved,
        IEnumerable<int> ports
    )
    {
        // The user states the last issued ID with --continue-after. Reject a value below the saved counter, so that the
        // user removes the option. If it stayed in a start script and the counter were lost later, the sequencer would
        // silently repeat IDs.
        if (lastId < saved.LastIssuedId)
        {
            throw new CommandException(
                $"--continue-after is {lastId}, but the sequencer's saved counter is already at "
                    + $"{saved.LastIssuedId}. Remove the option to continue from the saved counter."
            );
        }

        if (lastId == saved.LastIssuedId)
        {
            return saved;
        }

        // Assume that every server has delivered lastId, so that no server is sent duplicates. If a server turns out to
        // lack that ID, the sequencer resends all IDs to that server.
        var acknowledged = saved.AcknowledgedIdByPort.ToDictionary();
        foreach (var port in ports)
        {
            acknowledged[port] = lastId;
        }

        return new SequencerStateRecord(LastIssuedId: lastId, LastRespondedId: lastId, acknowledged);
    }

    /// <summary>
    /// Raises the counter to the highest ID in the server journals of this directory. That includes the journals of
    /// servers that are no longer configured.
    /// </summary>
    private SequencerStateRecord AdvanceLastIssuedIdFromLocalServers(SequencerStateRecord saved, bool isCounterUnknown)
    {
        foreach (
            var directory in Directory.GetDirectories(_path, ServerDirectoryPrefix + "*").Order(StringComparer.Ordinal)
        )
        {
            using var journal = OpenJournalAndRestoreServer(directory, out var server);
            if (isCounterUnknown && server.LastDeliveredId > 0)
            {
                var port = Path.GetFileName(directory)[ServerDirectoryPrefix.Length..];
                throw new CommandException(
                    $"Server {port} has delivered ID {server.LastDeliveredId}, but the sequencer has no record of "
                        + $"that ID and would issue a duplicate. Restore {SequencerJournalPath}, or pass the last "
                        + "ID that was issued with --continue-after."
                );
            }

            saved = saved with { LastIssuedId = Math.Max(saved.LastIssuedId, server.LastDeliveredId) };
        }

        return saved;
    }
}
