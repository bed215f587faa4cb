using System.IO.Enumeration;

namespace Ordo.MutationTester;

/// <summary>Source files to mutate, and the tests that are fast enough to run for each mutant.</summary>
internal sealed record MutationTarget(string Name, string Project, string TestProject = "Ordo.Core.Tests")
{
    /// <summary>Globs for the files to mutate, relative to the project.</summary>
    public required string[] Files { get; init; }

    public string[] ExcludedFiles { get; init; } = [];

    /// <summary>A test runs if its name contains one of these texts, and none of <see cref="SlowTests"/>.</summary>
    public required string[] Tests { get; init; }

    public static IReadOnlyList<MutationTarget> All { get; } =
    [
        new("numbering", "Ordo.StateMachine")
        {
            Files = ["Modules/Sequences/*.cs", "Modules/Registers/*.cs"],
            // These files only list or export a register, or estimate its size.
            ExcludedFiles =
            [
                "*Csv*",
                "*Description.cs",
                "*Footprint.cs",
                "*Query.cs",
                "*Reads.cs",
                "*Scan.cs",
                .. KeyFiles,
            ],
            Tests =
            [
                .. KeyTests,
                "AdvanceTests",
                "Damaged",
                "InconsistentSnapshotTests",
                "NumberFormatTests",
                "RestoreTests",
                "SequenceDeletionTests",
                "SequenceTests",
                "SettingMismatchTests",
                "StateLimitsTests",
                "SuspensionTests",
            ],
        },
        new("keys", "Ordo.StateMachine") { Files = KeyFiles, Tests = KeyTests },
        new("history", "Ordo.StateMachine")
        {
            Files = ["Kernel/History/*.cs"],
            Tests = [.. KeyTests, "AdvanceTests", "InconsistentSnapshotTests", "MessageStorageTests"],
        },
        new("rocksdb", "Ordo.Storage.RocksDb", "Ordo.Server.Tests") { Files = ["*.cs"], Tests = ["RocksDb"] },
        new("raft", "Ordo.Raft") { Files = ["*.cs"], Tests = ["Ordo.Raft.Tests"] },
    ];

    private static string[] KeyFiles =>
        ["Kernel/Idempotency/*.cs", "Modules/*/*Keys*.cs", "Modules/*/RequestFingerprint.cs"];

    private static string[] KeyTests =>
        [
            "DocumentKeyTests",
            "Every_command_round_trips",
            "HistoryLayerTests",
            "HistoryTests",
            "IdempotencyKeyTests",
            "NextGroupTests",
            "NumberingRulesTests",
            "RegisterTests",
            "Rejects_malformed_bytes",
            "SeriesAndFormatTests",
            "SessionTests",
            "StoredResultTests",
            "ValidationRulesTests",
        ];

    /// <summary>Parts of the names of tests that take too long to run for each mutant.</summary>
    private static string[] SlowTests =>
        [
            "Distinct_numbers_never_format_to_the_same_text",
            "Parsed_date_is_the_first_day_with_that_text",
            "RandomRaftScheduleTests",
            "Register_with_series_has_a_limited_number_of_formats",
            "Series_are_limited_and_count_against_the_quota",
            "Steady_retention_needs_few_reads_and_buckets",
        ];

    public bool Contains(string path) =>
        Files.Any(glob => Matches(glob, path)) && !ExcludedFiles.Any(glob => Matches(glob, path));

    /// <summary>Selects the tests whose names contain one of the given texts, or the fast tests by default.</summary>
    public bool SelectsTest(string test, string[] names) =>
        names.Length > 0 ? ContainsAny(test, names) : ContainsAny(test, Tests) && !ContainsAny(test, SlowTests);

    private static bool ContainsAny(string test, string[] names) =>
        names.Any(name => test.Contains(name, StringComparison.Ordinal));

    private bool Matches(string glob, string path) =>
        FileSystemName.MatchesSimpleExpression($"src/{Project}/{glob}", path);
}
