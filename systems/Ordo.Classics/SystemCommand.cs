using Ordo.Classics.Files;
using Ordo.Classics.Primary;
using Ordo.Classics.Raft;
using Ordo.Classics.Sequencer;
using Ordo.CommandLine;

namespace Ordo.Classics;

/// <summary>
/// Adds the command <c>ordo classic</c>. The build finds this class by its name.
/// </summary>
public static class SystemCommand
{
    /// <summary>The name of the command.</summary>
    public const string Name = "classic";

    /// <summary>Creates the command and its subcommands.</summary>
    public static CliCommand Create() =>
        new(
            Name,
            "Runs classic distributed systems that are reimplemented from public course projects. They "
                + "work with those projects' original clients.",
            $"ordo {Name} sequencer"
        )
        {
            SequencerCliCommand.Create(),
            PrimaryBackupCliCommand.Create(),
            FilesCliCommand.Create(),
            RaftCliCommand.Create(),
        };
}
