using System.Globalization;
using Ordo.Cli.Contexts;

namespace Ordo.Cli.Tests.BadArguments;

/// <summary>Tests that no bad argument crashes the program. The native build can fail where others do not.</summary>
[Part(TestPart.Release)]
[Kind(TestKind.Exclusive)]
public sealed class BadArgumentTests : IDisposable
{
    private const string Token = "the-token-of-the-first-admin";

    /// <summary>Only the client library rejects these arguments.</summary>
    private static readonly string[][] UsageErrors =
    [
        ["next", "bills", "--date", "0026-05-04"],
        ["next", "bills", "--date", "2206-05-04", "--json"],
        ["next", "bills", "--date", "1970-01-01", "--preview"],
        ["next", "bills", "--date", "2026-05-04", "--count", "1001"],
        ["seq", "resume", "--used", "used.csv", "--create-like", "my bills", "--dry-run"],
    ];

    private readonly TemporaryFolder _folder = new();
    private readonly int _basePort = MemberPorts.AllocateBasePort(members: 1);

    private string Server => $"127.0.0.1:{_basePort + 10}";

    private Dictionary<string, string> Variables =>
        new()
        {
            ["ORDO_SERVER"] = Server,
            ["ORDO_TOKEN"] = Token,
            [ContextFile.PathVariable] = _folder["contexts.json"],
        };

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Native_program_survives_every_bad_argument()
    {
        var program = await NativeBuild.GetExecutablePathAsync();

        await RunTableAsync(program, row => TestChildProcess.RunAsync(_folder.Path, program, row, Variables));
    }

    /// <summary>The ordinary build starts slowly, so all rows run in the process of the test.</summary>
    [Fact]
    public async Task Ordinary_build_survives_every_bad_argument()
    {
        var (directory, output, errors) = (Environment.CurrentDirectory, Console.Out, Console.Error);
        var previous = Variables.Keys.ToDictionary(name => name, Environment.GetEnvironmentVariable);
        try
        {
            Environment.CurrentDirectory = _folder.Path;
            Variables.ToList().ForEach(variable => Environment.SetEnvironmentVariable(variable.Key, variable.Value));

            await RunTableAsync(Repository.OrdoExecutablePath, row =>
                Task.Run(() => RunInProcess(row)).WaitAsync(Eventually.DefaultTimeout)
            );
        }
        finally
        {
            previous.ToList().ForEach(variable => Environment.SetEnvironmentVariable(variable.Key, variable.Value));
            Environment.CurrentDirectory = directory;
            Console.SetOut(output);
            Console.SetError(errors);
        }
    }

    private static ProcessResult RunInProcess(string[] row)
    {
        using var errors = new StringWriter(CultureInfo.InvariantCulture);
        Console.SetError(errors);
        var exitCode = OrdoProgram.Run(row);
        return new ProcessResult(exitCode, [], errors.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    private static void AssertNoCrash(ProcessResult result)
    {
        var isExplained = result.ExitCode switch
        {
            0 => true,
            2 => result.ErrorLines.Count == 1,
            1 or 3 or 4 or 5 => result.ErrorLines.Count > 0,
            _ => false,
        };
        var hasStackTrace = result.ErrorLines.Any(line => line.StartsWith("   at ", StringComparison.Ordinal));
        Assert.True(isExplained && !hasStackTrace, result.ToString());
    }

    private async Task RunTableAsync(string program, Func<string[], Task<ProcessResult>> run)
    {
        await using var up = TestChildProcess.Start(
            _folder.Path,
            program,
            ["up", "--members", "1", "--base-port", $"{_basePort}"],
            new Dictionary<string, string> { ["ORDO_ACCESS__ADMINTOKEN"] = Token }
        );
        await up.WaitForOutputLineAsync(line => line.StartsWith("ready", StringComparison.Ordinal));
        await File.WriteAllTextAsync(_folder["used.csv"], "bills,B-2026-1\n", TestContext.Current.CancellationToken);
        (await run(["seq", "create", "bills", "--format", "B-{yyyy}-{id}", "--period", "year"])).AssertSuccess();
        (await run(["topic", "publish", "bills", "hello"])).AssertSuccess();
        foreach (var row in UsageErrors)
        {
            (await run(row)).AssertFailedWithOneErrorLine(2);
        }

        List<string> failures = [];
        var rows = new BadArgumentTable(Server).CreateRows().ToList();
        foreach (var row in rows)
        {
            if (await Record.ExceptionAsync(async () => AssertNoCrash(await run(row))) is { } failure)
            {
                var words = row.Select(word => word.Length > 40 ? $"{word[..40]}..." : word);
                failures.Add($"ordo '{string.Join("' '", words)}': {failure.Message}");
            }
        }

        Assert.True(failures.Count == 0, $"{failures.Count} of {rows.Count} failed.\n{string.Join('\n', failures)}");
        TestContext.Current.TestOutputHelper?.WriteLine($"All {rows.Count} rows have passed.");
    }
}
