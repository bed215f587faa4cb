namespace Ordo.EndToEnd.Tests.Locks;

/// <summary>Runs the same bash scripts with <c>flock</c> and with <c>ordo lock</c>, and compares the output.</summary>
/// <remarks>In each script, <c>"$@"</c> is either <c>flock FILE</c> or <c>ordo lock NAME --</c>.</remarks>
[Part(TestPart.Variants)]
public sealed class FlockComparisonTests(SharedMember shared)
{
    // `serve` answers one request. `probe` prints "alive" if that process still runs, and "stopped" otherwise.
    private const string Prelude = """
        directory=$(mktemp -d) && cd "$directory" || exit
        trap 'rm -rf "$directory"' EXIT # .NET cannot delete files whose names are not UTF-8.
        mkfifo ready request reply
        serve='exec 7<> request 8> reply; echo > ready; read line <&7; echo alive >&8'
        start_probe() { exec 6<> request 5< reply; }
        probe() { echo >&6; read answer <&5; echo "${answer:-stopped}"; }
        """;

    [Theory]
    [InlineData(""" "$@" echo $'\xe9' """)]
    [InlineData(""" "$@" echo $'\xed\xa0\x80' """)]
    [InlineData(""" env Z=$'\xe9' "$@" true """)]
    [InlineData(""" env $'\xff=1' "$@" true """)]
    public Task Unlike_flock_it_rejects_text_that_is_not_UTF8(string command) =>
        AssertOutputsAsync($"{command} > /dev/null; echo $?", flock: "0", ordo: "2");

    [Fact]
    public Task Wrapper_does_not_react_to_signals_that_the_caller_ignores() =>
        AssertSameAsync(
            """env --ignore-signal=HUP,INT "$@" sh -c 'kill -HUP $PPID $$; kill -INT $PPID $$; echo alive'"""
        );

    [Theory]
    [InlineData(""" "$@" ls /proc/self/fd """)]
    [InlineData(""" "$@" bash -c 'cat <&3 >&200' 3<<< text 200>&1 """)]
    [InlineData(""" "$@" sh -c 'for n in 0 1 2; do [ -e /dev/fd/$n ]; s=$s$?; done; echo $s >&9' 9>&1 <&- >&- 2>&- """)]
    [InlineData(""" printf 'a\nb\n' | { "$@" sh -c 'read line'; cat; } """)]
    [InlineData(""" "$@" yes | head -1; echo "${PIPESTATUS[0]}" """)]
    public Task Command_gets_exactly_the_descriptors_of_the_caller(string script) => AssertSameAsync(script);

    [Theory]
    [InlineData(""" "$@" printf '[%q]' '' é $'a\nb' '"' -- --help -h --ttl=1 @ready '' """)]
    [InlineData(""" "$@" cat /proc/self/cmdline | cat -v """)]
    [InlineData(""" env Z=é a.b= "$@" env | grep -avE '^(ORDO_FENC|_ORDO_WATCHDOG_|PWD=)' | sort | cksum """)]
    [InlineData(""" mkdir é; cd é; touch here; "$@" ls """)]
    [InlineData(""" mkdir gone; cd gone; rmdir ../gone; "$@" echo ran """)]
    [InlineData(""" umask 027; ulimit -Ss 4000 -St 900 -Sn hard; nice -1 "$@" bash -c 'umask; ulimit -a; nice' """)]
    public Task Arguments_environment_directory_and_limits_are_unchanged(string script) => AssertSameAsync(script);

    [Theory]
    [InlineData(""" mkdir -p a/echo b; touch b/echo; PATH=a:b:b/echo:$PATH "$@" echo ran """)]
    [InlineData(""" cp /bin/false echo; "$@" echo ran """)]
    [InlineData(""" cp /bin/echo job; PATH=$PATH: "$@" job ran """)]
    [InlineData(""" env -u PATH "$@" echo ran """)]
    [InlineData(""" mkdir -p a/b; ln -s a/b link; cp /bin/echo a/job; "$@" link/../job ran """)]
    public Task Program_is_found_on_the_PATH(string script) => AssertSameAsync(script);

    [Theory]
    [InlineData("exit 1")]
    [InlineData("exit 255")]
    [InlineData("kill -INT $$")]
    [InlineData("kill -KILL $$")]
    public Task Exit_code_is_that_of_the_command(string command) =>
        AssertSameAsync($"""env --ignore-signal=CHLD "$@" sh -c '{command}'; echo $?""");

    [Fact]
    public Task Command_uses_the_terminal_and_gets_Ctrl_C_once() =>
        AssertSameAsync($"""python3 '{Repository.GetFullPath("tests/Ordo.EndToEnd.Tests/Locks/terminal.py")}' "$@" """);

    [Fact]
    public Task Inherited_children_do_not_change_what_the_command_gets() =>
        AssertSameAsync(
            """
            (
                exec > >(cat -v)
                Z=é exec "$@" sh -c 'printf "[%s]" "$Z" "$@"' sh '' 'a b' --help
            ) | cat
            """
        );

    [Theory]
    [InlineData("""sh -c "$serve" & read line < ready; exec "$@" sh -c 'kill $$'""")]
    [InlineData(
        """
            (read line < go; (sh -c "$serve" &); read line < ready; echo > orphaned) &
            exec "$@" sh -c 'echo > go; read line < orphaned; kill $$'
            """
    )]
    public Task Inherited_children_and_their_orphans_are_never_stopped(string caller) =>
        AssertOutputsAsync($"mkfifo go orphaned; ({caller}) & start_probe; wait $!; probe", "alive", "alive");

    [Theory]
    [InlineData("", "exit 0", "alive")]
    [InlineData("", "exit 255", "alive")]
    [InlineData("", "kill $$", "stopped")]
    [InlineData("exec > >(cat);", "exit 0", "alive")]
    [InlineData("exec > >(cat);", "kill $$", "stopped")]
    public Task Unlike_flock_it_stops_daemons_of_a_killed_command(string setup, string ending, string expected) =>
        AssertOutputsAsync(
            $"""
            ({setup} exec "$@" sh -c 'env -i setsid -f sh -c "$0"; read line < ready; {ending}' "$serve") &
            start_probe; wait $!; probe
            """,
            flock: "alive",
            ordo: expected
        );

    /// <summary>A signal terminates flock and leaves its command running. A lease would then expire.</summary>
    [Theory]
    [InlineData("", "HUP", 129)]
    [InlineData("", "INT", 130)]
    [InlineData("", "TERM", 143)]
    [InlineData("", "USR1", 138)]
    [InlineData("exec > >(cat);", "TERM", 143)]
    public Task Unlike_flock_it_forwards_signals(string setup, string signal, int exitCode) =>
        AssertOutputsAsync(
            $"""
            ({setup} exec env --default-signal "$@" sh -c "$serve") &
            start_probe; read line < ready; kill -{signal} $!; wait $!; echo $? $(probe)
            """,
            flock: $"{exitCode} alive",
            ordo: $"{exitCode} stopped"
        );

    [Fact]
    public Task Unlike_flock_it_disables_Ctrl_Z() =>
        AssertOutputsAsync(""" "$@" bash -c 'trap -p' """, flock: "", ordo: "trap -- '' SIGTSTP");

    [Theory]
    [InlineData("missing", "127")]
    [InlineData("missing 2>&-", "127")]
    [InlineData("/etc/passwd", "126")]
    public Task Unlike_flock_it_reports_a_failed_start_as_a_shell_does(string program, string exitCode) =>
        AssertOutputsAsync($"""PATH=/usr/bin "$@" {program}; echo $?""", flock: "69", ordo: exitCode);

    /// <summary>The runtime ignores SIGPIPE before <c>Main</c> runs, so the caller's setting is unknown.</summary>
    [Fact]
    public Task Unlike_flock_it_resets_SIGPIPE() =>
        AssertOutputsAsync("""trap '' PIPE; "$@" bash -c 'trap -p PIPE'""", flock: "trap -- '' SIGPIPE", ordo: "");

    [Fact]
    public Task Launcher_script_preserves_exported_names() =>
        AssertSameAsync(
            $$"""
            if [[ $1 != flock ]]; then
                # Make the program under test the current build of a copy of the script.
                mkdir -p artifacts/run/build-1
                cp '{{Repository.GetFullPath("ordo")}}' .
                ln -s "$1" artifacts/run/build-1/ordo
                touch artifacts/run/build-1/ordo.dll
                echo build-1 native > artifacts/run/current
                set -- ./ordo "${@:2}"
            fi
            log() { echo "$host $root"; }
            export -f log
            host=a root=b "$@" bash -c log
            """
        );

    private async Task AssertSameAsync(string script)
    {
        var expected = await RunWithFlockAsync(script);
        Assert.NotEmpty(expected);
        Assert.Equal(expected, await RunWithOrdoAsync(script));
    }

    private async Task AssertOutputsAsync(string script, string flock, string ordo)
    {
        Assert.Equal(flock, await RunWithFlockAsync(script));
        Assert.Equal(ordo, await RunWithOrdoAsync(script));
    }

    // Without --close, the command would also inherit the descriptor of the lock. A shared lock never waits.
    private Task<string> RunWithFlockAsync(string script) =>
        RunAsync(script, ["flock", "--close", "--shared", Repository.OrdoExecutablePath]);

    private async Task<string> RunWithOrdoAsync(string script)
    {
        var server = (await shared.GetClusterAsync()).GetMemberClient(1).ApiAddress;
        var name = SharedMember.CreateUniqueName();
        return await RunAsync(
            script,
            [Repository.OrdoExecutablePath, "lock", name, "--server", server, "--ttl", LockCli.LongTtl, "--"]
        );
    }

    private async Task<string> RunAsync(string script, string[] wrapper)
    {
        Prerequisite.RequirePrograms("flock", "setsid", "python3");
        var cluster = await shared.GetClusterAsync();
        var fullScript = $"{Prelude}\n{script}";
        var result = await TestChildProcess.RunAsync(
            cluster.WorkingDirectory,
            "env",
            ["--default-signal", "bash", "-c", fullScript, "bash", .. wrapper]
        );
        Assert.True(result.ExitCode == 0, result.ToString());
        return string.Join('\n', result.OutputLines);
    }
}
