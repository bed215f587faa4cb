using Ordo.CommandLine;
using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Sequencer;

/// <summary>The data directory. It contains the journals <c>sequencer</c> and <c>server-PORT</c>.</summary>
internal sealed record SequencerDataDirectory(string RootPath)
{
    public Journal OpenSequencer(IEnumerable<int> ports, bool areAllServersRunning, out SequencerNode node) =>
        Open(
            "sequencer",
            records =>
            {
                if (records.Count == 0)
                {
                    RejectUnconfiguredServers(ports);
                }

                return new SequencerNode(ports, records, areAllServersRunning);
            },
            out node
        );

    public Journal OpenServer(int port, out DeliveryServerNode node) =>
        Open($"server-{port}", records => new DeliveryServerNode(records), out node);

    /// <summary>A sequencer without a counter asks only the configured servers for their last IDs.</summary>
    private void RejectUnconfiguredServers(IEnumerable<int> ports)
    {
        var journals = new DirectoryInfo(RootPath).GetDirectories("server-*").Select(journal => journal.Name);
        foreach (var name in journals.Except(ports.Select(port => $"server-{port}")))
        {
            using var journal = Open(name, LastIdRecord.Read, out var lastId);
            if (lastId > 0)
            {
                throw new CommandException(
                    $"The sequencer's counter in {RootPath} is missing, and {name}, which has ID {lastId}, is not "
                        + "configured. Start once with the previous servers, so that no ID is repeated."
                );
            }
        }
    }

    private Journal Open<TNode>(string name, Func<IReadOnlyList<byte[]>, TNode> restore, out TNode node) =>
        NodeDirectory.Open(Path.Combine(RootPath, name), (_, records) => restore(records), out node);
}
