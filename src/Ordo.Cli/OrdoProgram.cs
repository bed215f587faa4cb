using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Locks;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli;

/// <summary>Runs the CLI. A failure ends it with the exit code of a <see cref="CommandException"/>.</summary>
/// <remarks>Results go to standard output. Errors and all other messages go to standard error.</remarks>
internal static class OrdoProgram
{
    private static readonly Dictionary<string, string> SubcommandAliases = new()
    {
        ["get"] = "show",
        ["list"] = "ls",
        ["update"] = "set",
        ["delete"] = "rm",
    };

    /// <summary>
    /// Runs the command that the arguments name. The caller can supply commands in addition to the built-in ones.
    /// </summary>
    public static int Run(string[] args, params (string Name, Func<CliCommand> Create)[] extraCommands)
    {
        ParseResult? parsed = null;
        return CommandRunner.ReportFailures(Invoke, Report);

        int Invoke()
        {
            Console.SetOut(new EscapingWriter(Console.Out));
            try
            {
                parsed = Parse(args, extraCommands);
                WarnAboutUnknownEnvironmentVariables(args);
                return CommandRunner.Invoke(parsed);
            }
            catch (OrdoException failure)
            {
                throw RequestFailedException.From(failure);
            }
            catch (ArgumentException failure) when (failure is not ArgumentNullException)
            {
                // The client library checks some arguments, such as dates, and the runtime checks paths.
                throw CommandException.Usage(ClientErrors.GetMessage(failure));
            }
        }

        void Report(CommandException failure)
        {
            // Invalid arguments have no parse result.
            var wantsJson = parsed?.WantsJson ?? args.TakeWhile(arg => arg != "--").Contains(GlobalOptions.Json.Name);
            JsonOutput.PrintFailure(failure, wantsJson);
        }
    }

    /// <summary>Parses and validates the arguments, but does not run the command.</summary>
    /// <exception cref="CommandException">The arguments are invalid.</exception>
    public static ParseResult Parse(string[] args, params (string Name, Func<CliCommand> Create)[] extraCommands)
    {
        if (FindCommandName(args) == "help")
        {
            var index = Array.IndexOf(args, "help");
            args = [.. args[..index], .. args[(index + 1)..], "--help"];
        }

        var commands = CommandCatalog.Create(extraCommands);
        var name = FindCommandName(args) ?? "";
        var invoked = commands.Find(command => command.Name == name || command.Alias == name);
        if (
            invoked is { Name: "lock" }
            && args.SkipWhile(arg => arg != "--").ToArray() is [_] or [_, not ['-', ..], ..]
        )
        {
            // Without the subcommands, a lock can have any name, even "list". No program starts with '-', so such a
            // word is the name of a lock, as in "lock get -- -x".
            invoked = invoked with { Create = LockRunCommand.Create };
        }

        var parsed = CommandRunner.Parse(CreateRootCommand(invoked, commands), args);
        if (FindUnknownOption(parsed) is { } option)
        {
            throw CommandException.Usage(
                $"Unknown option '{option}'. See '{CommandRunner.GetCommandPath(parsed.CommandResult)} --help'. "
                    + "Anything after '--' is not read as an option."
            );
        }

        return parsed;
    }

    /// <summary>Finds a misspelled option, which the parser would otherwise accept as a name or as data.</summary>
    private static string? FindUnknownOption(ParseResult parsed)
    {
        if (parsed.Action != parsed.CommandResult.Command.Action)
        {
            return null; // The user has asked for help or for completions.
        }

        var arguments = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(result => result.Tokens);
        return parsed
            .Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash)
            .Intersect(arguments)
            .Select(token => token.Value)
            .FirstOrDefault(value => value is ['-', var second, ..] && (second == '-' || char.IsAsciiLetter(second)));
    }

    private static void WarnAboutUnknownEnvironmentVariables(string[] args)
    {
        // Only members have settings. The parent of a child process has already printed the warnings.
        if (FindCommandName(args) is not ("serve" or "up") || args.Contains(ParentWatcher.ExitOnStdinCloseArgument))
        {
            return;
        }

        var variables = Environment.GetEnvironmentVariables().Keys.Cast<string>();
        foreach (var warning in EnvironmentVariableChecker.GetWarnings(variables))
        {
            StandardError.WriteLine(warning);
        }
    }

    /// <summary>Returns the first argument that is neither an option nor the value of a global option.</summary>
    private static string? FindCommandName(string[] args)
    {
        for (var i = 0; i < args.Length; i++)
        {
            if (!args[i].StartsWith('-'))
            {
                return args[i];
            }

            i += GlobalOptions.ForClients.FirstOrDefault(option => option.Name == args[i])?.Arity.MinimumNumberOfValues
                ?? 0;
        }

        return null;
    }

    /// <remarks>Only the invoked command is constructed, which shortens startup.</remarks>
    private static RootCommand CreateRootCommand(CatalogEntry? invoked, List<CatalogEntry> commands)
    {
        var root = new RootCommand("Ordo is a distributed sequencer and coordination service.");
        root.Directives.Clear();
        root.Directives.Add(new SuggestDirective());
        foreach (var entry in invoked is null ? commands : [invoked])
        {
            var command = entry.Create();
            AddAliases(command, entry.Alias);
            root.Add(command);
        }

        foreach (var option in invoked?.GlobalOptions ?? GlobalOptions.ForClients)
        {
            root.Add(option);
        }

        var help = root.Options.OfType<HelpOption>().Single();

        // These default aliases are also paths of nodes. A command for such a node would only print its help.
        help.Aliases.Remove("/h");
        help.Aliases.Remove("/?");
        help.Action = new HelpWithExamplesAction(new GroupedHelpAction((HelpAction)help.Action!, commands));
        return root;
    }

    private static void AddAliases(Command command, string? alias)
    {
        if (alias is not null)
        {
            command.Aliases.Add(alias);
        }

        foreach (var subcommand in command.Subcommands)
        {
            AddAliases(subcommand, SubcommandAliases.GetValueOrDefault(subcommand.Name));
        }
    }
}
