using Ordo.Classics.Hosting;
using Ordo.Classics.Machine.Sequencer;
using Ordo.CommandLine;

namespace Ordo.Classics.Sequencer;

/// <summary>The data directory. It contains the journals <c>sequencer</c> and <c>server-PORT</c>.</summary>
internal sealed class DataDirectory
{
    private const string SequencerName = "sequencer";
    private const string ServerPrefix = "server-";
    private const string StartOverAdvice = "Choose an empty directory with --data. IDs start at 1 there.";

    private readonly string _path;

    /// <exception cref="CommandException">The directory contains something else.</exception>
    public DataDirectory(string path)
    {
        _path = path;
        foreach (var entry in Directory.Exists(path) ? Directory.GetFileSystemEntries(path) : [])
        {
            var name = Path.GetFileName(entry);
            var isJournal = name == SequencerName || name.StartsWith(ServerPrefix, StringComparison.Ordinal);
            var isFromOperatingSystem = name == "lost+found" || name.StartsWith('.');
            if (!isJournal && !isFromOperatingSystem)
            {
                throw new CommandException(
                    $"The data directory {path} contains '{name}', so it belongs to another program or to an earlier "
                        + $"version of the sequencer. {StartOverAdvice}"
                );
            }
        }
    }

    /// <summary>Opens the sequencer's journal and restores the sequencer from it.</summary>
    /// <exception cref="CommandException">The journal is in use or damaged.</exception>
    public Journal OpenSequencer(IEnumerable<int> ports, out SequencerNode node) =>
        Open(SequencerName, records => new SequencerNode(ports, records), out node);

    /// <summary>Opens a server's journal and restores the server from it.</summary>
    /// <exception cref="CommandException">The journal is in use or damaged.</exception>
    public Journal OpenServer(int port, out ServerNode node) =>
        Open(ServerPrefix + port, records => new ServerNode(records), out node);

    /// <summary>Makes sure that the sequencer issues no ID that a server in this directory has delivered.</summary>
    /// <remarks>
    /// The sequencer's journal may be an older copy. Servers that are no longer configured are checked too.
    /// </remarks>
    /// <exception cref="CommandException">The sequencer's journal is lost, or a server's journal is in use.</exception>
    public void ContinueAboveServers(SequencerNode sequencer)
    {
        foreach (var directory in Directory.GetDirectories(_path, ServerPrefix + "*").Order(StringComparer.Ordinal))
        {
            var name = Path.GetFileName(directory);
            using var journal = Open(name, records => new ServerNode(records), out var server);
            if (sequencer.IsNew && server.Delivered > 0)
            {
                throw new CommandException(
                    $"Server {name[ServerPrefix.Length..]} has delivered ID {server.Delivered}, but the sequencer has "
                        + $"no record of it and would issue it again. Restore {Path.Combine(_path, SequencerName)}, "
                        + "or choose an empty directory with --data."
                );
            }

            sequencer.ContinueAbove(server.Delivered);
        }
    }

    private Journal Open<TNode>(string name, Func<IReadOnlyList<byte[]>, TNode> restore, out TNode node) =>
        NodeDirectory.Open(Path.Combine(_path, name), StartOverAdvice, (_, records) => restore(records), out node);
}
