using System.Globalization;
using Ordo.CommandLine;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>The data directory of a cluster. It has a subdirectory with a journal for each server.</summary>
internal sealed class IdClusterDataDirectory(string path)
{
    private const string ServerDirectoryPrefix = "server-";

    /// <summary>Opens the journal of a server that is about to run.</summary>
    /// <exception cref="CommandException">The directory cannot be used, or has another configuration.</exception>
    public Journal OpenServerJournal(
        int number,
        OrderingProtocol protocol,
        int serverCount,
        out PersistedServerState? state
    )
    {
        var journal = OpenJournal(number, out state);
        if (state is { IsNew: false } && (state.Protocol != protocol || state.ServerCount != serverCount))
        {
            journal.Dispose();
            throw new CommandException(
                $"{GetServerPath(number)} was last used with {state.ServerCount} servers and --protocol "
                    + $"{state.Protocol.ToString().ToLowerInvariant()}. The current settings are different. To "
                    + "change either setting, stop all servers and start them together with 'ordo systems "
                    + "primary up'."
            );
        }

        return journal;
    }

    /// <summary>
    /// Copies the highest stored ID to the journals of all servers. Also gives all servers a new view number.
    /// </summary>
    /// <remarks>
    /// The controller is the process that starts the servers. It calls this method before every run, because the number
    /// of servers or the protocol may have changed. After such a change, a new quorum might include no server that has
    /// the last ID. The method also reads the journals of servers that are no longer configured. It holds the locks of
    /// all directories, which proves that no server of an earlier run is still issuing IDs.
    /// </remarks>
    /// <exception cref="CommandException">A directory cannot be used, or too many are empty.</exception>
    public void SynchronizeServerStates(OrderingProtocol protocol, int serverCount)
    {
        Dictionary<int, Journal> journals = [];
        Dictionary<int, PersistedServerState> states = [];
        try
        {
            foreach (var number in ListServerNumbersOnDisk().Union(Enumerable.Range(1, serverCount)))
            {
                journals[number] = OpenJournal(number, out var state);
                if (state is not null)
                {
                    states[number] = state;
                }
            }

            if (states.Values.Where(state => !state.IsNew).MaxBy(state => state.View) is not { } latest)
            {
                return; // The cluster is new, and its servers initialize themselves.
            }

            EnsureEnoughStateCopies(
                latest.ServerCount,
                copyCount: states.Keys.Count(number => number <= latest.ServerCount)
            );

            // Write the last ID to all journals first, and the new configuration second. After a crash in between, a
            // quorum of either configuration then still knows the last ID.
            var lastId = states.Values.Max(state => state.LastIssuedId);
            WriteStateToAllJournals(journals.Values, latest with { View = latest.View + 1, LastIssuedId = lastId });
            WriteStateToAllJournals(
                journals.Values,
                new PersistedServerState(protocol, serverCount, latest.View + 2, lastId)
            );
        }
        finally
        {
            foreach (var journal in journals.Values)
            {
                journal.Dispose();
            }
        }
    }

    private static void WriteStateToAllJournals(IEnumerable<Journal> journals, PersistedServerState state)
    {
        foreach (var journal in journals)
        {
            journal.WriteBatch([state.Encode()], replacesRecords: true);
        }
    }

    private void EnsureEnoughStateCopies(int serverCount, int copyCount)
    {
        var required = IdServerNodeSettings.GetMinSizeToOverlapEveryQuorum(serverCount);
        if (copyCount < required)
        {
            throw new CommandException(
                $"{path} has the data of only {copyCount} of the {serverCount} servers of the last run. Ordo needs "
                    + $"the data of at least {required} of them to find the last issued ID. Restore the missing "
                    + "directories. To start from ID 1 instead, delete the data directories of all servers."
            );
        }
    }

    private IEnumerable<int> ListServerNumbersOnDisk() =>
        Enumerable.Range(1, PrimaryBackupConfig.MaxServers).Where(number => Directory.Exists(GetServerPath(number)));

    private Journal OpenJournal(int number, out PersistedServerState? state) =>
        NodeDirectory.Open(
            GetServerPath(number),
            (_, records) => PersistedServerState.DecodeLatest(records),
            out state
        );

    private string GetServerPath(int number) =>
        Path.Combine(path, ServerDirectoryPrefix + number.ToString(CultureInfo.InvariantCulture));
}
