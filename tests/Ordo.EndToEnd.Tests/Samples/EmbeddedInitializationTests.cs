namespace Ordo.Samples.Tests;

/// <summary>Runs samples with a single embedded member in the Production environment.</summary>
public sealed class EmbeddedInitializationTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public async Task Application_issues_IDs_only_from_the_directory_that_was_initialized_once()
    {
        (await RunAsync("Worker", "--Count=1", "--Ordo:data=right", "--ordo-init")).AssertSuccess();
        await AssertNextTicketAsync(1);

        var repeated = await RunAsync("Worker", "--Count=1", "--Ordo:data=right", "--ordo-init");
        AssertFailed(repeated, $"{_folder["right"]} is already initialized");
        Assert.Equal(1, repeated.ExitCode);
        AssertFailed(
            await RunAsync("Worker", "--Count=1", "--Ordo:data=wrong"),
            $"{_folder["wrong"]} is not initialized"
        );
        await AssertNextTicketAsync(2);

        async Task AssertNextTicketAsync(int ticket)
        {
            var output = (await RunAsync("Worker", "--Count=1", "--Ordo:data=right")).AssertSuccess();
            Assert.Contains(output, line => line.EndsWith($"ticket {ticket}", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Initialization_starts_no_hosted_service_and_no_web_server()
    {
        // The web server could not start with this URL, and the hosted services would query the invoices.
        const string logSql = "--Logging:LogLevel:Microsoft.EntityFrameworkCore=Information";
        var output = (
            await RunAsync("Shop", "--urls=invalid", "--Ordo:data=data", logSql, "--ordo-init")
        ).AssertSuccess();

        Assert.Contains(output, line =>
            line.Contains($"Initialized the Ordo member in {_folder["data"]}.", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(output, line => line.Contains("FROM \"Invoices\"", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("as the last argument", "--ordo-init", "--Ordo:data=data")]
    [InlineData("is not initialized", "--ordo-init=true")]
    [InlineData(
        "ordo cluster init",
        "--Ordo:member=1",
        "--Ordo:cluster:members:0:id=1",
        "--Ordo:cluster:members:0:address=127.0.0.1",
        "--Ordo:cluster:members:1:id=2",
        "--Ordo:cluster:members:1:address=127.0.0.1",
        "--ordo-init"
    )]
    public async Task Wrong_use_of_the_argument_creates_nothing(string expectedError, params string[] arguments)
    {
        AssertFailed(await RunAsync("Worker", ["--Count=1", .. arguments]), expectedError);
        Assert.Empty(Directory.GetDirectories(_folder.Path));
    }

    public void Dispose() => _folder.Dispose();

    private static void AssertFailed(ProcessResult result, string expectedError)
    {
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(result.ErrorLines, line => line.Contains(expectedError, StringComparison.Ordinal));
    }

    private Task<ProcessResult> RunAsync(string sample, params string[] arguments) =>
        TestChildProcess.RunAsync(
            _folder.Path,
            Repository.GetExecutablePath(sample, sample),
            ["--environment=Production", .. arguments]
        );
}
