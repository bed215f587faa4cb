using Ordo.CommandLine;

namespace Ordo.Systems.Shared.Hosting;

/// <summary>
/// Checks at startup that the process may open enough file descriptors for the connections between servers.
/// </summary>
internal static class FileDescriptorCheck
{
    /// <param name="connectionCount">
    /// How many incoming connections the process needs. The check assumes the same number of outgoing connections.
    /// </param>
    /// <param name="serverCount">The number of servers, for the error message.</param>
    /// <exception cref="CommandException">The limit is too low.</exception>
    public static void EnsureSufficient(int connectionCount, int serverCount)
    {
        if (InboundConnectionLimiter.Shared.Capacity < connectionCount)
        {
            throw new CommandException(
                $"The limit of open files is too low for {serverCount} servers. "
                    + "Raise it with 'ulimit -n "
                    + $"{InboundConnectionLimiter.GetRequiredFileDescriptors(connectionCount)}', "
                    + "or use fewer servers."
            );
        }
    }
}
