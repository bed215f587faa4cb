namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the scripts that <c>ordo completion</c> generates.</summary>
[Kind(TestKind.Deterministic)]
[Part(TestPart.Variants)]
public sealed class ShellCompletionTests
{
    /// <summary>
    /// Simulates pressing Tab at the end of a line in Bash. As in Bash, the words are passed without expansion.
    /// </summary>
    private const string BashTabPressSimulationScript = """
        source <("$ORDO" completion bash)
        [[ $(complete -p ordo) == *'-F _ordo ordo' ]] || exit 3
        COMP_LINE=$LINE COMP_POINT=${#LINE}
        read -ra COMP_WORDS <<< "$LINE"
        [[ $LINE == *' ' ]] && COMP_WORDS+=('')
        COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
        _ordo
        echo "${COMPREPLY[*]}"
        """;

    [Theory]
    [InlineData("ordo ne", "next")]
    [InlineData(
        "ordo seq ",
        "advance check close create delete expire-keys export-voids get import list ls register reopen report resume "
            + "rm set show trim update void"
    )]
    [InlineData("ordo next invoices --cou", "--count")]
    [InlineData("ordo next --pre", "--preview")]
    [InlineData("ordo loc", "lock")]
    [InlineData("ordo lock job --n", "--no-wait")]
    [InlineData("ordo lock job --ho", "--hold-at-least")]
    [InlineData("ordo consumer re", "replay")]
    [InlineData("ordo lease rev", "revoke")]
    [InlineData("ordo node ", "create delete get list ls rm set show update watch")]
    [InlineData("ordo completion ", "bash zsh")]
    [InlineData("ordo serve --exit", "")]
    [InlineData("ordo nothing", "")]
    public async Task Bash_completes_commands_and_options(string line, string expected)
    {
        Assert.Equal([expected], await GetBashCompletionsAsync(line));
    }

    [Fact]
    public async Task Bash_offers_all_top_level_commands()
    {
        var completions = Assert.Single(await GetBashCompletionsAsync("ordo ")).Split(' ');
        Assert.Superset(
            new HashSet<string>([
                "bench",
                "cluster",
                "completion",
                "demo",
                "next",
                "seq",
                "serve",
                "topic",
                "up",
                "wal",
            ]),
            completions.ToHashSet()
        );
    }

    [Theory]
    [InlineData("./ordo bench n", "next")]
    [InlineData("~/ordo ne", "next")]
    [InlineData(
        "~/ordo seq ",
        "advance check close create delete expire-keys export-voids get import list ls register reopen report resume "
            + "rm set show trim update void"
    )]
    public async Task Bash_completes_when_the_program_is_given_by_path(string line, string expected)
    {
        using var folder = new TemporaryFolder();
        File.CreateSymbolicLink(Path.Combine(folder.Path, "ordo"), Repository.OrdoExecutablePath);
        var result = await TestChildProcess.RunAsync(
            folder.Path,
            "/bin/bash",
            ["-c", BashTabPressSimulationScript],
            CreateEnvironmentVariables(line, folder.Path)
        );
        Assert.Equal([expected], result.AssertSuccess());
    }

    [Theory]
    [Tier(TestTier.Integration)]
    [InlineData("bash", "bash --noprofile --rcfile .zshrc -i")]
    [InlineData("zsh", "zsh -i")]
    public async Task Completion_works_in_an_interactive_shell(string shell, string startCommand)
    {
        Prerequisite.RequirePrograms("script");
        Prerequisite.RequirePrograms(shell);
        using var folder = new TemporaryFolder();
        File.CreateSymbolicLink(Path.Combine(folder.Path, "ordo"), Repository.OrdoExecutablePath);
        await File.WriteAllTextAsync(
            Path.Combine(folder.Path, ".zshrc"),
            $"source <(./ordo completion {shell})\nPS1='> '\n",
            TestContext.Current.CancellationToken
        );
        await using var terminal = TestChildProcess.Start(
            folder.Path,
            "/usr/bin/script",
            ["-qec", startCommand, "/dev/null"],
            CreateEnvironmentVariables("", folder.Path)
        );
        await terminal.WriteInputLineAsync("./ordo clu\tstat\t--he\t\nexit\n"); // Each tab completes one word.
        var output = string.Join('\n', (await terminal.WaitForResultAsync()).OutputLines);
        // The completed command prints its help.
        Assert.Contains("ordo cluster status [options]", output, StringComparison.Ordinal);
    }

    /// <summary>Returns the completions that Bash offers when <c>ordo</c> is a shell function.</summary>
    private static async Task<IReadOnlyList<string>> GetBashCompletionsAsync(string line)
    {
        var result = await TestChildProcess.RunAsync(
            Path.GetTempPath(),
            "/bin/bash",
            ["-c", $"ordo() {{ \"$ORDO\" \"$@\"; }}\n{BashTabPressSimulationScript}"],
            CreateEnvironmentVariables(line, Path.GetTempPath())
        );
        return result.AssertSuccess();
    }

    private static Dictionary<string, string> CreateEnvironmentVariables(string line, string home) =>
        new()
        {
            ["ORDO"] = Repository.OrdoExecutablePath,
            ["LINE"] = line,
            ["HOME"] = home,
        };
}
