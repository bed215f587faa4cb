using System.Globalization;

namespace Ordo.EndToEnd.Tests.Clients;

public sealed class ClientPackageTests(ClientPackages packages)
{
    [Fact]
    public Task Python_package_passes_its_own_tests() =>
        RunTestsAsync(packages.PythonPath, ClientPackages.GetPythonProgram("test_client"));

    [Fact]
    public Task TypeScript_package_passes_its_own_tests() =>
        RunTestsAsync("node", packages.GetNodeProgram("client.test"));

    [Fact]
    [Part(TestPart.Variants)]
    public Task TypeScript_package_passes_its_own_tests_under_OpenTelemetry() =>
        RunTestsAsync("node", [.. ClientPackages.NodeTracingArguments, packages.GetNodeProgram("client.test")]);

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Every_documented_example_prints_an_invoice_number_from_a_secured_member()
    {
        await packages.InstallAsync();
        await using var member = new SecuredMember();
        var environment = new Dictionary<string, string>
        {
            ["ORDO"] = await member.StartAsync(),
            ["PYTHONUNBUFFERED"] = "1",
        };
        foreach (var (program, file) in packages.Examples)
        {
            await member.RunOrdoAsync("topic", "publish", "orders", Path.GetFileName(file));
            await using var example = TestChildProcess.Start(member.Folder.Path, program, [file], environment);
            await example.WaitForOutputLineAsync(line => line.StartsWith("INV-", StringComparison.Ordinal));
            var isEndless = File.ReadAllText(file).Contains(".consume(", StringComparison.Ordinal);
            if (!isEndless)
            {
                (await example.WaitForResultAsync()).AssertSuccess();
            }
        }
    }

    private async Task RunTestsAsync(string program, params IReadOnlyList<string> arguments)
    {
        await packages.InstallAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        var environment = new Dictionary<string, string>
        {
            ["ORDO_URL"] = $"http://{cluster.GetMemberClient(1).ApiAddress}",
            ["ORDO_TEST_SEED"] = TestSeed.Get().ToString(CultureInfo.InvariantCulture),
        };
        (await TestChildProcess.RunAsync(cluster.WorkingDirectory, program, arguments, environment)).AssertSuccess();
    }
}
