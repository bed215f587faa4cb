using System.Net.Sockets;

namespace Ordo.Classics.Tests.Files;

/// <summary>The checks of specs/s03 §10, by clients that share nothing with Ordo.</summary>
[Tier(TestTier.Integration)]
public sealed class FilesTests : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = FreePorts.Range(9);
    private readonly RunningProgram?[] _servers = new RunningProgram?[3];

    public FilesTests() =>
        File.WriteAllLines(
            _folder["servers.config"],
            Enumerable
                .Range(0, 3)
                .Select(server =>
                    $"{server} 127.0.0.1 {_port + (3 * server)} {_port + (3 * server) + 1} {ClientPort(server)}"
                )
        );

    [Fact]
    public async Task The_published_script_is_answered_word_for_word_by_any_server()
    {
        await StartAsync(0, 1, 2);
        foreach (var server in Enumerable.Range(0, 3))
        {
            Assert.Equal(
                [
                    @"""    SERVER: CREATED FILE 'file.txt'\n""",
                    @"""    SERVER: WROTE 'Lorem ipsum dolor sit amet' TO FILE 'file.txt'\n""",
                    @"""    SERVER: WROTE 'consectetur adipiscing elit' TO FILE 'file.txt'\n""",
                    @"""SERVER: READING FILE 'file.txt':\nLorem ipsum dolor sit amet\nconsectetur adipiscing elit\n""",
                    @"""    SERVER: ERROR: FILE 'file.txt' ALREADY EXISTS\n""",
                    @"""    SERVER: DELETED FILE 'file.txt'\n""",
                    @"""    SERVER: ERROR: FILE 'file.txt' DOESN'T EXIST\n""",
                    @"""    SERVER: ERROR: FILE 'file.txt' DOESN'T EXIST\n""",
                    @"""SERVER: ERROR: FILE 'file.txt' NOT IN FILESYSTEM AT THIS TIME""",
                ],
                await AskAsync(
                    server,
                    "create file.txt",
                    "append file.txt Lorem ipsum  dolor sit amet",
                    "append file.txt consectetur adipiscing elit",
                    "read file.txt",
                    "create file.txt",
                    "delete file.txt",
                    "delete file.txt",
                    "append file.txt more",
                    "read file.txt"
                )
            );
        }
    }

    [Fact]
    public async Task A_majority_begins_and_goes_on_without_its_leader_and_who_comes_late_has_everything()
    {
        await StartAsync(0, 1);
        await AskAsync(0, "create a", "append a one");
        await StartAsync(2);
        await HasAsync(2, "read a", @"""SERVER: READING FILE 'a':\none\n""");

        var leader =
            _servers[0]!.Output.Last(line => line.StartsWith("FOLLOWER: New leader is ", StringComparison.Ordinal))[^1]
            - '0';
        await _servers[leader]!.KillAsync();
        await HasAsync(
            (leader + 1) % 3,
            "create b",
            @"""    SERVER: CREATED FILE 'b'\n""",
            @"""    SERVER: ERROR: FILE 'b' ALREADY EXISTS\n"""
        ); // The latter after an outcome that was unknown.

        await StartAsync(leader);
        await HasAsync(leader, "read b", @"""SERVER: READING FILE 'b':\n""");
        await HasAsync((leader + 2) % 3, "read b", @"""SERVER: READING FILE 'b':\n""");
        Assert.Single(
            Enumerable.Range(0, 3).Select(server => File.ReadAllText(_folder[$"server_{server}.history"])).Distinct()
        );
    }

    [Fact]
    public async Task A_history_file_is_where_new_servers_begin()
    {
        File.WriteAllText(_folder["old.history"], "create a 0 0\nappend a one two 0 1\ncreate b 1 0\ndelete b 1 1\n");
        await StartAsync(history: ["old.history"], 1, 2);
        await HasAsync(1, "read a", @"""SERVER: READING FILE 'a':\none two\n""");
        await HasAsync(2, "create a", @"""    SERVER: ERROR: FILE 'a' ALREADY EXISTS\n""");
        await Until.TrueAsync("both have written it", () =>
            Enumerable
                .Range(1, 2)
                .All(server =>
                    File.ReadAllText(_folder[$"server_{server}.history"])
                        .StartsWith(
                            "create a 0 0\nappend a one two 0 1\ncreate b 1 0\ndelete b 1 1\ncreate a ",
                            StringComparison.Ordinal
                        )
                )
        );
    }

    [Fact]
    public async Task Without_a_majority_a_change_is_refused_and_nobody_waits_for_ever()
    {
        await StartAsync(0);
        Assert.Equal([@"""    SERVER: ERROR: NO QUORUM, 'create a' NOT COMMITTED\n"""], await AskAsync(0, "create a"));
    }

    [Fact]
    public async Task Garbage_and_silence_hold_nobody_up()
    {
        await StartAsync(0, 1);
        using var silent = new TcpClient("127.0.0.1", ClientPort(0));
        using var loud = new TcpClient("127.0.0.1", ClientPort(0));
        await loud.GetStream().WriteAsync(new byte[100_000], TestContext.Current.CancellationToken);
        Assert.Equal(
            [@"""    SERVER: ERROR: INVALID COMMAND 'format c:'\n""", @"""    SERVER: CREATED FILE 'a'\n"""],
            await AskAsync(0, "format c:", "create a")
        );
        Assert.Equal(
            [@"""    SERVER: ERROR: INVALID COMMAND ''\n"""],
            await AskAsync(0, $"append a {new string('x', 100_000)}")
        );
        Assert.Equal([@"""SERVER: READING FILE 'a':\n"""], await AskAsync(0, "read a"));
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task The_interactive_client_prints_as_published()
    {
        await StartAsync(0, 1);
        var client = await RunningProgram.RunAsync(
            _folder.Path,
            Repository.Ordo,
            ["classic", "files", "client", "127.0.0.1", $"{ClientPort(0)}"],
            input: "create a\n\nread\nsleep 0.01\nexit\nread a\n"
        );
        Assert.Equal(
            [
                $"Connecting to: host=127.0.0.1 and port={ClientPort(0)}",
                "Input: CLIENT: Read 'create a' from command line",
                "CLIENT: SERVER RESPONSE:",
                "    SERVER: CREATED FILE 'a'",
                "",
                "Input: CLIENT: Read '' from command line",
                "Input: CLIENT: Read 'read' from command line",
                "CLIENT: ERROR: INVALID COMMAND 'read'",
                "Input: CLIENT: Read 'sleep 0.01' from command line",
                "CLIENT: SLEEPING FOR 0.0 seconds",
                "Input: CLIENT: Read 'exit' from command line",
                "CLIENT: EXITING",
            ],
            client.Succeeded()
        );
    }

    [Theory]
    [InlineData("has no server '7', only 0, 1, 2", "7", "servers.config")]
    [InlineData("missing.config", "0", "missing.config")]
    [InlineData("line 1 is 'rubbish'; expected: <command> <epoch> <counter>", "0", "servers.config", "wrong.history")]
    [InlineData("needs its number and the file that names all servers", "0")]
    public async Task A_wrong_call_is_one_line_that_says_what_is_wrong(string words, params string[] arguments)
    {
        File.WriteAllText(_folder["wrong.history"], "rubbish\n");
        var finished = await RunningProgram.RunOrdoAsync(_folder.Path, ["classic", "files", .. arguments]);
        Assert.Equal(1, finished.ExitCode);
        Assert.Contains(words, Assert.Single(finished.Errors), StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
        {
            await (server?.DisposeAsync() ?? ValueTask.CompletedTask);
        }

        _folder.Dispose();
    }

    private int ClientPort(int server) => _port + (3 * server) + 2;

    private Task StartAsync(params int[] servers) => StartAsync(history: [], servers);

    private async Task StartAsync(string[] history, params int[] servers)
    {
        foreach (var server in servers)
        {
            _servers[server] = RunningProgram.Ordo(
                _folder.Path,
                ["classic", "files", $"{server}", "servers.config", .. history]
            );
        }

        foreach (var server in servers)
        {
            await _servers[server]!.LineAsync(line =>
                line.StartsWith(
                    _servers.Count(one => one is not null) > 1
                        ? "FOLLOWER: New leader is"
                        : "CLIENT_LISTENER: LISTENING",
                    StringComparison.Ordinal
                )
            );
        }
    }

    private async Task<IReadOnlyList<string>> AskAsync(int server, params string[] commands)
    {
        await using var client = Python.Start("Files/files_client.py", []);
        await client.TypeAllAsync(string.Concat(commands.Select(command => $"{ClientPort(server)} {command}\n")));
        Assert.Equal(0, await client.ExitAsync());
        return client.Output;
    }

    /// <summary>Waits until a server, which reads for itself, has caught up.</summary>
    private Task HasAsync(int server, string command, params string[] answers) =>
        Until.TrueAsync($"server {server} answers {answers[0]}", async () =>
        {
            var answer = (await AskAsync(server, command))[0];
            return answers.Contains(answer);
        });
}
