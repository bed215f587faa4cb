using System.CommandLine;
using System.CommandLine.Help;
using Ordo.CommandLine;
using Ordo.Systems.FileSystem;
using Ordo.Systems.Labs.Broker;
using Ordo.Systems.Labs.Chord;
using Ordo.Systems.Labs.Primes;
using Ordo.Systems.Labs.Raft;
using Ordo.Systems.Labs.Text;
using Ordo.Systems.Labs.Transfer;
using Ordo.Systems.Olympics;
using Ordo.Systems.PrimarySequencer;
using Ordo.Systems.Sequencer;
using Ordo.Systems.Shared;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems;

/// <summary>The command line of <c>ordo systems</c>.</summary>
internal static class SystemsProgram
{
    /// <summary>The systems in the order of their source documents.</summary>
    public static IReadOnlyList<ReferenceSystem> Systems { get; } =
    [
        SequencerDefinition.Create(),
        PrimarySequencerDefinition.Create(),
        FileSystemDefinition.Create(),
        TransferDefinition.Create(),
        PrimesDefinition.Create(),
        BrokerDefinition.Create(),
        TextDefinition.Create(),
        ChordDefinition.Create(),
        RaftDefinition.Create(),
        OlympicsDefinition.Create(),
    ];

    /// <param name="arguments">
    /// The command line. The <c>./ordo</c> script passes <c>systems</c> as the first word, which is optional.
    /// </param>
    /// <exception cref="CommandException">The arguments are invalid.</exception>
    public static ParseResult Parse(string[] arguments)
    {
        var words = arguments is ["systems", .. var rest] ? rest : arguments;
        var systems = new CliCommand(
            "systems",
            "Runs the reference systems.",
            "ordo systems demo",
            "ordo systems sequencer up"
        )
        {
            DemoCommand.CreateForAll(Systems),
        };
        foreach (var system in Systems)
        {
            systems.Add(CreateCommand(system, isInvoked: words.Contains(system.Name)));
        }

        var help = new HelpOption { Action = new HelpWithExamplesAction(new HelpAction()) };
        return CommandRunner.Parse(new Command("ordo") { systems, help }, ["systems", .. words]);
    }

    /// <remarks>Only the invoked system creates its commands, which shortens the start of every server.</remarks>
    private static CliCommand CreateCommand(ReferenceSystem system, bool isInvoked)
    {
        var command = new CliCommand(
            system.Name,
            system.Description,
            $"ordo systems {system.Name} demo",
            $"ordo systems {system.Name} up"
        );
        if (isInvoked)
        {
            command.Add(DemoCommand.Create(system));
            foreach (var role in system.CreateCommands())
            {
                command.Add(role);
            }
        }

        return command;
    }
}
