using System.Text.RegularExpressions;
using Ordo.Architecture.Tests.Purity;

namespace Ordo.Architecture.Tests.Layout;

/// <summary>
/// Checks that shared code references no feature module, such as sequences or topics. The shared code is the core of
/// the state machine, Ordo.Replication and Ordo.Server.Runtime.
/// </summary>
public sealed partial class ModuleIsolationTests
{
    private static readonly Type[] StateMachineTypes = ProjectAssembly.Load("Ordo.StateMachine").GetTypes();

    /// <summary>The names of the top-level types in the directory <c>src/Ordo.StateMachine/Modules</c>.</summary>
    private static readonly HashSet<string> FeatureTypeNames = FindTypeNames(ModulesDirectory);

    private static string ModulesDirectory => Path.Combine(Repository.Root, "src/Ordo.StateMachine/Modules");

    [Fact]
    public void Dependencies_between_modules_are_acyclic()
    {
        Assert.Empty(Directory.GetFiles(ModulesDirectory)); // A file outside all modules could hide a cycle.
        var modules = Directory
            .GetDirectories(ModulesDirectory)
            .ToDictionary(path => Path.GetFileName(path), FindTypeNames);
        var dependencies = (
            from user in modules
            from used in modules
            where user.Key != used.Key && References(user.Value, used.Value)
            select (User: user.Key, Used: used.Key)
        ).ToList();
        Assert.Contains(("Registers", "Sequences"), dependencies);

        // A module without dependencies is in no cycle. Remove such modules until none is left.
        foreach (var _ in modules)
        {
            var users = dependencies.Select(dependency => dependency.User).ToHashSet();
            dependencies.RemoveAll(dependency => !users.Contains(dependency.Used));
        }

        Assert.Empty(dependencies);
    }

    [Fact]
    public void Only_tables_update_the_hash_and_the_usage() =>
        Assert.Equal(
            // These are tables with a memory layout of their own. Register only charges its fixed overhead.
            ["PeriodTable", "Register", "SeriesTable", "TreeDraft"],
            StateMachineTypes
                .Where(IsFeatureType)
                .Where(type => ILReferenceScanner.Scan([type]).ReferencedNames.MemberNames.Any(TableBypass().IsMatch))
                .Select(type => GetOutermostType(type).Name)
                .Distinct()
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public void Only_the_composition_root_knows_the_feature_modules() =>
        Assert.Equal(
            ["OrdoModules", "PermissionPrefixes"],
            FindUsersOfFeatures(StateMachineTypes.Where(type => !IsFeatureType(type)))
        );

    /// <summary>No check of references would notice a feature's type that is declared in the kernel.</summary>
    [Fact]
    public void Kernel_has_no_code_that_is_named_after_a_feature()
    {
        var files = Repository.EnumerateFiles(["src/Ordo.StateMachine/Kernel"], "*.cs").ToList();
        Assert.NotEmpty(files);
        Assert.Empty(
            from file in files
            from line in File.ReadLines(Repository.GetFullPath(file))
            where FeatureWord().IsMatch(line.Split("//")[0])
            select $"{file}: {line.Trim()}"
        );
    }

    [Fact]
    public void Audit_module_uses_only_the_topic_in_which_it_stores_its_records()
    {
        var audit = FindTypeNames(Path.Combine(ModulesDirectory, "Audit"));
        var used = Directory.GetDirectories(ModulesDirectory).Where(module => References(audit, FindTypeNames(module)));
        Assert.Equal(["Audit", "Topics"], used.Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Member_knows_no_feature_module() =>
        Assert.Equal(
            // This type is exempt, because leases need a monotonic clock and the state machine has none.
            ["LeaseExpirer"],
            FindUsersOfFeatures(ProjectAssembly.Load("Ordo.Replication").GetTypes())
        );

    [Fact]
    public void Event_loop_and_waiting_reads_know_no_feature_module() =>
        Assert.Equal(
            // CommandLatencyRecorder and FeatureMetrics choose each feature's name in metrics and traces, and
            // QuotaList and ConsumerMetrics report on them. The others belong to services of the features. The event
            // loop does not refer to them.
            [
                "ChangeBatch",
                "CommandLatencyRecorder",
                "ConsumerMetrics",
                "FeatureMetrics",
                "LeaseCountdown",
                "PublishedTree",
                "QuotaList",
                "RecentTreeChanges",
                "RecordedChange",
                "StateSweeper",
                "TreeFeed",
            ],
            FindUsersOfFeatures(
                ProjectAssembly.Load("Ordo.Server").GetTypes().Where(type => type.Namespace == "Ordo.Server.Runtime")
            )
        );

    private static List<string> FindUsersOfFeatures(IEnumerable<Type> candidates) =>
        [
            .. candidates
                .Where(type => ILReferenceScanner.Scan([type]).ReferencedTypes.Any(IsFeatureType))
                .Select(type => GetOutermostType(type).Name)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    private static HashSet<string> FindTypeNames(string directory) =>
        [
            .. Directory
                .EnumerateFiles(directory, "*.cs", SearchOption.AllDirectories)
                .SelectMany(file => TypeDeclaration().Matches(File.ReadAllText(file)))
                .Select(match => $"Ordo.StateMachine.{match.Groups["name"]}"),
        ];

    private static bool References(HashSet<string> userNames, HashSet<string> usedNames) =>
        ILReferenceScanner
            .Scan(StateMachineTypes.Where(type => IsListed(type, userNames)))
            .ReferencedTypes.Any(type => IsListed(type, usedNames));

    private static bool IsFeatureType(Type type) => IsListed(type, FeatureTypeNames);

    private static bool IsListed(Type type, HashSet<string> names)
    {
        var outermost = GetOutermostType(type);
        return names.Contains($"{outermost.Namespace}.{outermost.Name.Split('`')[0]}");
    }

    private static Type GetOutermostType(Type type) => type.DeclaringType is { } outer ? GetOutermostType(outer) : type;

    [GeneratedRegex(@"^(?:public|internal)(?: [a-z]+)+ (?<name>[A-Z]\w*)", RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();

    /// <summary>
    /// Matches parts of identifiers. Locks and messages are absent, because the kernel checks the fence of every
    /// command, and its history stores messages differently from other items. The kinds of quota are a shared list.
    /// </summary>
    [GeneratedRegex(@"(?<!QuotaResource\.)(Consumer|Tree|Year|Period|Topic|Lease|Sequence(?!Equal|Compare)|ZooKeeper)")]
    private static partial Regex FeatureWord();

    /// <summary>Matches the members that change a tracker, or that change a list of rows without its tracker.</summary>
    [GeneratedRegex(
        @"\.(RecordTracker|LinkedList`1|LinkedListNode`1)\.(Add|Remove|Replace|Report|Clear|set_|get_ValueRef)"
    )]
    private static partial Regex TableBypass();
}
