namespace Ordo.EndToEnd.Tests.Clients;

public sealed class NpmPackageTests
{
    [Fact]
    public async Task TypeScript_package_installs_from_its_folder_and_from_npm_pack()
    {
        var folder = Repository.GetFullPath("clients/typescript");
        var hasCompiler = Directory.Exists(Path.Combine(folder, "node_modules"));
        Prerequisite.Require(hasCompiler, "the npm packages of clients/typescript");

        (await TestChildProcess.RunAsync(folder, "node", ["tests/package.test.mjs"])).AssertSuccess();
    }
}
