using System.Globalization;

namespace Ordo.EndToEnd.Tests.Clients;

public sealed class PythonPackageTests(ClientPackages packages)
{
    [Theory]
    [InlineData("test_installation")]
    [InlineData("test_merging")]
    [InlineData("test_sequences")]
    public async Task Python_package_passes_the_tests_of_a_feature(string name)
    {
        await packages.InstallAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        var environment = new Dictionary<string, string>
        {
            ["ORDO_URL"] = $"http://{cluster.GetMemberClient(1).ApiAddress}",
            ["ORDO_TEST_SEED"] = TestSeed.Get().ToString(CultureInfo.InvariantCulture),
            ["PYTHONDONTWRITEBYTECODE"] = "1",
        };
        var program = ClientPackages.GetPythonProgram(name);

        var result = await TestChildProcess.RunAsync(
            cluster.WorkingDirectory,
            packages.PythonPath,
            [program],
            environment
        );

        result.AssertSuccess();
    }
}
