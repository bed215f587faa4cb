using System.Text.RegularExpressions;

namespace Ordo.EndToEnd.Tests.MultiHost;

/// <summary>
/// A page of docs/operations: what is typed on which machine, and what it prints. Comments of the page set its scene,
/// in the same words: <c>&lt;!-- ordo2# systemctl stop ordo --&gt;</c>.
/// </summary>
internal sealed partial class Recipe(string name)
{
    private const string Everywhere = "each";

    /// <summary>Types all of it, in the order of the page.</summary>
    public async Task FollowAsync(MachineRoom room, IReadOnlyList<List<string>> shells)
    {
        foreach (
            Match step in Step()
                .Matches(
                    await File.ReadAllTextAsync(
                        Path.Combine(Repository.Root, "docs", "operations", $"{name}.md"),
                        TestContext.Current.CancellationToken
                    )
                )
        )
        {
            var (on, command, shown) = (
                step.Groups["on"].Value,
                step.Groups["command"].Value,
                step.Groups["shown"].Value.TrimEnd('\n')
            );
            foreach (
                var machine in Enumerable
                    .Range(1, shells.Count)
                    .Where(machine => on == Everywhere || on == $"ordo{machine}")
            )
            {
                if (Copied().Match(command) is { Success: true } copied)
                {
                    (
                        await RunningProgram.RunAsync(
                            room.HomeOf(machine),
                            "/bin/cp",
                            ["-r", copied.Groups["what"].Value, room.HomeOf(int.Parse(copied.Groups["to"].Value))]
                        )
                    ).Succeeded();
                    continue; // No machine has a server of ssh.
                }

                var shell = shells[machine - 1];
                var done = await room.TypeAsync(machine, string.Join('\n', [.. shell, command]));
                Assert.True(
                    done.ExitCode == 0,
                    $"{name}, ordo{machine}# {command}\n{string.Join('\n', done.Output.Concat(done.Errors))}"
                );
                Assert.True(
                    shown.Length == 0 || string.Join('\n', done.Output) == shown,
                    $"{name}, ordo{machine}# {command}\nprinted {string.Join('\n', done.Output)}\nand not {shown}"
                );
                if (
                    command.StartsWith("cd", StringComparison.Ordinal)
                    || command.StartsWith("export ", StringComparison.Ordinal)
                )
                {
                    shell.Add(command); // It holds for what is typed there from then on.
                }
            }
        }
    }

    [GeneratedRegex(@"^scp -r (?<what>\S+) ordo(?<to>\d):$", RegexOptions.ExplicitCapture, Patterns.LimitMs)]
    private static partial Regex Copied();

    [GeneratedRegex(
        @"^(<!-- )?(?<on>ordo\d|each)\# (?<command>.*?)( -->)?\n(?<shown>((?!ordo\d\# |each\# |```|<!--|\n).*\n)*)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        Patterns.LimitMs
    )]
    private static partial Regex Step();
}
