using Ordo.Classics.Files;
using Ordo.Classics.Primary;
using Ordo.Classics.Raft;
using Ordo.Classics.Sequencer;
using Ordo.CommandLine;

namespace Ordo.Classics;

/// <summary>
/// What this system adds to the executable <c>ordo</c>, which finds it by its name and calls it when the verb is typed.
/// </summary>
public static class SystemCommand
{
    /// <summary>The word on the command line.</summary>
    public const string Name = "classic";

    /// <summary>Builds the verb with one line for each of its own verbs.</summary>
    public static CliCommand Create() =>
        new(Name, "Classic distributed systems, for the clients that they have.", $"ordo {Name} sequencer")
        {
            SequencerCliCommand.Create(),
            PrimaryBackupCliCommand.Create(),
            FilesCliCommand.Create(),
            RaftCliCommand.Create(),
        };
}
