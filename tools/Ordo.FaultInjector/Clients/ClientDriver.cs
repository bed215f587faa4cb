using System.Globalization;
using System.Threading.Channels;

namespace Ordo.FaultInjector;

/// <summary>A process with one Python or TypeScript client, which retries and fails over by itself.</summary>
/// <remarks>
/// The process is a driver of the conformance suite, which answers each line of input with one line of output. Its
/// command <c>burst A | B</c> runs the commands A and B concurrently. The answer is <c>N | a | b</c>, with the number
/// of POST requests that the client has sent in the meantime, and the answers to A and B.
/// </remarks>
internal sealed class ClientDriver : IAsyncDisposable
{
    /// <summary>The distribution's interpreter, which sees the packages of <c>eng/install-test-deps</c>.</summary>
    private const string Python = "/usr/bin/python3";

    private const string Separator = " | ";

    /// <summary>It outlasts every fault. A write without a key that timed out could excuse a gap.</summary>
    private const int TimeoutSeconds = 600;

    private static readonly string PythonPackage = Repository.GetFullPath("clients/python");
    private static readonly string TypeScriptPackage = Repository.GetFullPath("clients/typescript");
    private static readonly string Compiler = $"{TypeScriptPackage}/node_modules/.bin/tsc";
    private static readonly string CompiledDirectory = $"{Sandbox.ScratchDirectory}/typescript";

    private readonly Channel<string> _answers = Channel.CreateBounded<string>(capacity: 1);
    private readonly TestChildProcess _process;
    private readonly string _logPath;
    private readonly CancellationToken _aborted;

    /// <param name="command">One of the <see cref="Commands"/>.</param>
    /// <param name="logPath">The file to which the driver appends the messages of its errors.</param>
    public ClientDriver(string[] command, string logPath, CancellationToken aborted)
    {
        (_logPath, _aborted) = (logPath, aborted);
        _process = TestChildProcess.Start(
            ".",
            "sh",
            ["-c", """exec "$@" 2>> "$0" """, logPath, .. command],
            new Dictionary<string, string> { ["PYTHONPATH"] = PythonPackage, ["PYTHONDONTWRITEBYTECODE"] = "1" },
            onLine: line => _answers.Writer.TryWrite(line)
        );
        _ = FailAfterExitAsync();
    }

    /// <summary>The command lines of the drivers, which use the clients of this checkout.</summary>
    public static IReadOnlyList<(string Name, string[] Command)> Commands =>
        [
            ("python-asyncio", [Python, $"{PythonPackage}/tests/driver.py", "asyncio"]),
            ("python-threads", [Python, $"{PythonPackage}/tests/driver.py", "sync"]),
            ("typescript", ["node", $"{CompiledDirectory}/driver.js"]),
        ];

    public static IEnumerable<string> FindMissingPrerequisites()
    {
        if (!File.Exists(Python) || TestChildProcess.Run(".", Python, "-c", "import h11").ExitCode != 0)
        {
            yield return $"{Python} with the module h11";
        }

        if (!Prerequisite.IsOnPath("node"))
        {
            yield return "node";
        }

        if (!File.Exists(Compiler))
        {
            yield return "the npm packages of clients/typescript";
        }
    }

    /// <summary>Compiles the package and its driver inside the sandbox.</summary>
    public static Task CompileTypeScriptAsync()
    {
        var installed = Directory.CreateDirectory($"{CompiledDirectory}/node_modules/ordo-client").FullName;
        File.Copy($"{TypeScriptPackage}/package.json", $"{installed}/package.json");
        File.Copy($"{TypeScriptPackage}/tests/package.json", $"{CompiledDirectory}/package.json");
        return Task.WhenAll(
            CompileAsync(TypeScriptPackage, $"{installed}/dist"),
            CompileAsync($"{TypeScriptPackage}/tests", CompiledDirectory)
        );

        static Task CompileAsync(string project, string output)
        {
            // The types do not affect the output, and loading them would take most of the time.
            string[] skipTypes = ["--noCheck", "--noResolve", "--lib", "es5", "--declaration", "false"];
            return TestChildProcess.RunCheckedAsync(Compiler, ["--project", project, "--outDir", output, .. skipTypes]);
        }
    }

    /// <summary>Converts the answer to one write of a burst.</summary>
    /// <exception cref="ErrorResponseException">The call has failed.</exception>
    public static Reply ParseAnswer(Write write, string answer)
    {
        switch (write.Counter, answer.Split(' '))
        {
            case (_, ["rejected", var code]):
                throw new ErrorResponseException(code, "The client's log has the message.");

            case (_, ["unavailable" or "outcome-unknown"]):
                throw new ErrorResponseException(answer, "The client's log has the message.");

            case (Counter.Sequence or Counter.Topic, [var text]) when long.TryParse(text, out var value):
                return new Reply(value);

            case (Counter.Invoices invoices, [_, var text, _])
                when long.TryParse(text, out var id) && answer == $"{invoices.Name}-{id} {id} {invoices.Date:O}":
                return new Reply(id);

            default:
                throw new InvalidOperationException($"The answer '{answer}' does not belong to {write}.");
        }
    }

    public async Task ConnectAsync(Cluster cluster, User user)
    {
        var endpoints = string.Join(',', cluster.Hosts.Shuffle().Select(host => host.ApiUrl));
        var timeouts = $"{TimeoutSeconds} {(int)IApi.Timeout.TotalSeconds}";
        var answer = await AskAsync(
            $"connect Endpoints={endpoints};Token={user.Token} {timeouts} {cluster.Certificates.ClientCaPath}"
        );
        if (answer != "ok")
        {
            throw new InvalidOperationException($"The driver could not create its client: {answer}. See {_logPath}.");
        }
    }

    /// <summary>Starts all writes at once, and returns an answer for each when the last one has ended.</summary>
    public async Task<(int RequestCount, string[] Answers)> WriteAsync(IEnumerable<Write> writes)
    {
        var fields = (await AskAsync($"burst {string.Join(Separator, writes.Select(Format))}")).Split(Separator);
        return (int.Parse(fields[0], CultureInfo.InvariantCulture), fields[1..]);
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static string Format(Write write) =>
        write.Counter switch
        {
            Counter.Sequence(var name) => $"id {name} {write.Key}",
            Counter.Invoices { Date: var date } =>
                $"number {Counter.Invoices.SequenceName} {date:O} {write.Id} {write.Key}",
            Counter.Topic(var name) when !write.HasKey => $"publish {name} {Convert.ToHexString(write.Data)}",
            _ => throw new NotSupportedException(),
        };

    private async Task<string> AskAsync(string command)
    {
        if (!_process.HasExited)
        {
            await _process.WriteInputLineAsync(command);
        }

        return await _answers.Reader.ReadAsync(_aborted);
    }

    private async Task FailAfterExitAsync()
    {
        var exitCode = await _process.ExitCodeTask;
        _answers.Writer.Complete(
            new InvalidOperationException($"The driver exited with code {exitCode}. See {_logPath}.")
        );
    }
}
