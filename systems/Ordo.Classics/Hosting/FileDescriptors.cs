using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Classics.Hosting;

/// <summary>Checks at start that the limit of open files allows the connections between the servers.</summary>
internal static class FileDescriptors
{
    /// <param name="connections">How many incoming connections, and as many outgoing ones, the process needs.</param>
    /// <param name="servers">The number of servers, for the error message.</param>
    /// <exception cref="CommandException">The limit is too low.</exception>
    public static void Require(int connections, int servers)
    {
        if (ConnectionTable.Shared.Capacity < connections)
        {
            throw new CommandException(
                $"The limit of open files is too low for {servers} servers. "
                    + $"Raise it with 'ulimit -n {ConnectionTable.FileDescriptorsFor(connections)}', "
                    + "or use fewer servers."
            );
        }
    }
}
