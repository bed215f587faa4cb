namespace Ordo.MutationTester;

/// <summary>A project to mutate. Its tests are those of Ordo.Core.Tests in the namespace of the project.</summary>
/// <param name="SlowTests">Parts of the names of tests that take too long to run for each mutant.</param>
internal sealed record MutationTarget(string Name, string Project, string[] SlowTests)
{
    public static IReadOnlyList<MutationTarget> All { get; } =
    [
        new("raft", "Ordo.Raft", ["RandomRaftScheduleTests"]),
        new(
            "state-machine",
            "Ordo.StateMachine",
            [
                "A_state_from_a_snapshot_has_the_same_results",
                "Distinct_numbers_never_format_to_the_same_text",
                "Every_number_is_issued_once_and_accounted_for",
                "Incremental_hash_equals_the_recomputed_hash",
                "No_text_repeats_across_series",
                "RegisterFootprintTests",
                "Rejects_a_snapshot_with_any_flipped_bit",
                "Series_are_limited_and_count_against_the_quota",
                "Size_estimate",
                "Snapshot_detects_a_flipped_bit_in_any_record",
                "State_machine_matches_the_reference_model",
                "The_ephemeral_nodes_of_a_lease_are_limited",
                "The_largest_valid_command_fits_in_the_log",
            ]
        ),
    ];

    /// <summary>Selects the tests whose names contain one of the given texts, or the fast tests by default.</summary>
    public string CreateTestFilter(string[] names) =>
        names.Length == 0 ? FastTestsFilter : string.Join('|', names.Select(name => $"FullyQualifiedName~{name}"));

    private string FastTestsFilter =>
        $"FullyQualifiedName~{Project}.Tests" + string.Concat(SlowTests.Select(name => $"&FullyQualifiedName!~{name}"));
}
