using Ordo.CommandLine;

namespace Ordo.Systems.Shared.Hosting;

/// <summary>Opens the directory of one node, and rejects a directory that another program has written.</summary>
/// <remarks>A node that mistook such a directory for an empty one would silently start again from nothing.</remarks>
internal static class NodeDirectory
{
    /// <summary>The name of a file that marks the data directory of an Ordo member.</summary>
    private const string OrdoMemberFileName = "member";

    /// <summary>Opens the journal and restores a state from it. If that fails, the journal is closed again.</summary>
    /// <param name="directory">The node's own directory.</param>
    /// <param name="restore">
    /// Builds the state from the records, and may write to the journal. It throws a <see cref="FormatException"/> if
    /// the records are those of another system.
    /// </param>
    /// <param name="state">The result of <paramref name="restore"/>.</param>
    /// <exception cref="CommandException">The directory is in use or damaged, or belongs to something else.</exception>
    public static Journal Open<TState>(
        string directory,
        Func<Journal, IReadOnlyList<byte[]>, TState> restore,
        out TState state
    )
    {
        if (File.Exists(Path.Combine(directory, OrdoMemberFileName)))
        {
            throw new CommandException(
                $"This server cannot use the data directory {directory}. The directory has an incompatible format, "
                    + "because it was created by a member of an Ordo cluster. Choose a different directory with --data."
            );
        }

        var journal = Journal.Open(directory, out var records);
        try
        {
            state = restore(journal, records);
            return journal;
        }
        catch (FormatException)
        {
            journal.Dispose();
            throw new CommandException(
                $"The data directory {directory} seems to belong to another system or an earlier version. "
                    + "To start again without its IDs or files, choose a different directory with --data."
            );
        }
        catch
        {
            journal.Dispose();
            throw;
        }
    }
}
