using System.Reflection;
using Ordo.Architecture.Tests.Layout;
using Ordo.Architecture.Tests.Purity;

namespace Ordo.Architecture.Tests.Systems;

/// <summary>Checks that each folder of <c>systems/</c> can be read and simulated on its own.</summary>
public sealed class ReferenceSystemLayoutTests
{
    private static readonly Assembly SystemsAssembly = ProjectAssembly.Load("Ordo.Systems");

    /// <summary>The namespace of each system, and that of the shared code.</summary>
    private static readonly string[] Namespaces =
    [
        .. Repository.EnumerateFiles(["systems"], "README.md").Select(GetNamespace).Except(["Ordo.Systems"]),
    ];

    [Fact]
    public void A_system_uses_only_its_own_code_and_the_shared_code()
    {
        Assert.Contains("Ordo.Systems.Labs.Chord", Namespaces);
        Assert.All(Namespaces, system =>
        {
            var types = SystemsAssembly.GetTypes().Where(type => FindSystem(type) == system);
            var used = ILReferenceScanner.Scan(types).ReferencedTypes.Select(FindSystem).OfType<string>();
            Assert.Empty(used.Except([system, "Ordo.Systems.Shared"]));
        });
    }

    /// <summary>The other nine systems implement their own algorithms, and need no Ordo cluster.</summary>
    [Fact]
    public void Only_Olympics_uses_the_client_and_the_server()
    {
        var users = SystemsAssembly
            .GetTypes()
            .Where(type =>
                ILReferenceScanner
                    .Scan([type])
                    .ReferencedTypes.Any(used =>
                        used.Assembly.GetName().Name is "Ordo.Client" or "Ordo.Protocol" or "Ordo.Server"
                    )
            );
        Assert.Equal(["Ordo.Systems.Olympics"], users.Select(FindSystem).Distinct());
    }

    [Fact]
    public void Every_Core_folder_is_pure() =>
        Assert.All(Namespaces, system =>
            Assert.Empty(ReferenceSystemPurityRules.FindViolations(SystemsAssembly, $"{system}.Core"))
        );

    /// <summary>The other tests rely on this rule, because they find the code of a folder by its namespace.</summary>
    [Fact]
    public void Namespaces_match_the_folders() =>
        Assert.All(Repository.EnumerateFiles(["systems"], "*.cs").Except(["systems/Program.cs"]), file =>
            Assert.Contains($"namespace {GetNamespace(file)};", File.ReadLines(Repository.GetFullPath(file)))
        );

    private static string GetNamespace(string file) => string.Join('.', ["Ordo.Systems", .. file.Split('/')[1..^1]]);

    private static string? FindSystem(Type type) =>
        Namespaces.FirstOrDefault(system => $"{type.Namespace}.".StartsWith($"{system}.", StringComparison.Ordinal));
}
