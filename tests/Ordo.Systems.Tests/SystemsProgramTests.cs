using System.CommandLine.Parsing;
using Ordo.CommandLine;

namespace Ordo.Systems.Tests;

public sealed class SystemsProgramTests
{
    public static TheoryData<string> SystemNames => [.. SystemsProgram.Systems.Select(system => system.Name)];

    [Theory]
    [MemberData(nameof(SystemNames))]
    public void Every_system_has_the_common_commands(string system)
    {
        var commands = GetCommands(system).Select(command => command.Name);
        Assert.Superset(new HashSet<string> { "demo", "up", "server", "client" }, commands.ToHashSet());
        Assert.Empty(SystemsProgram.Parse([system, "up"]).Errors);
    }

    [Theory]
    [MemberData(nameof(SystemNames))]
    public void Every_example_in_the_help_is_a_valid_command(string system) =>
        Assert.All(GetCommands(system).SelectMany(command => command.Examples), example =>
        {
            var commandLine = example[example.IndexOf($"systems {system} ", StringComparison.Ordinal)..].Split(" < ")[
                0
            ];
            Assert.Empty(
                SystemsProgram.Parse([.. CommandLineParser.SplitCommandLine(commandLine.Replace('\'', '"'))]).Errors
            );
        });

    [Fact]
    public void The_Olympics_command_works_as_its_document_prints_it() =>
        Assert.Empty(SystemsProgram.Parse(["olympics", "server", "-n_servers", "3", "-is_raffle", "False"]).Errors);

    [Fact]
    public void An_unknown_system_is_a_usage_error()
    {
        var error = Assert.Throws<CommandException>(() => SystemsProgram.Parse(["systems", "paxos", "demo"]));
        Assert.Equal(CommandException.UsageExitCode, error.ExitCode);
        Assert.Contains("paxos", error.Message, StringComparison.Ordinal);
    }

    private static IEnumerable<CliCommand> GetCommands(string system) =>
        SystemsProgram.Parse([system, "--help"]).CommandResult.Command.Subcommands.Cast<CliCommand>();
}
