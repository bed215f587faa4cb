using System.Text.Json;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation.Tests.Lab;

/// <summary>Tests that the guided tours of <c>ordo lab</c> describe what really happens in the simulation.</summary>
public sealed class LabTourTests
{
    private static readonly JsonDocument ToursJson = JsonDocument.Parse(
        File.ReadAllBytes(Path.Combine(Repository.Root, "tools/Ordo.Lab/wwwroot/tours.json"))
    );

    public static TheoryData<string> TourNames =>
        [.. ToursJson.RootElement.EnumerateArray().Select(tour => tour.GetProperty("name").GetString()!)];

    [Theory]
    [MemberData(nameof(TourNames))]
    [Tier(TestTier.Integration)]
    public void Member_roles_match_the_tour_at_each_step(string name)
    {
        var tour = ToursJson.RootElement.EnumerateArray().Single(tour => tour.GetProperty("name").GetString() == name);
        var faults = tour.GetProperty("do")
            .GetString()!
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(fault => fault.Split('@'));
        var experiment = new LabExperiment(
            tour.GetProperty("seed").GetUInt64(),
            tour.GetProperty("members").GetInt32(),
            [.. faults.Select(fault => new ManualFault(SecondsToInstant(double.Parse(fault[1])), fault[0]))]
        );
        foreach (var step in tour.GetProperty("steps").EnumerateArray())
        {
            experiment.RunUntil(SecondsToInstant(step.GetProperty("at").GetDouble()));
            Assert.True(
                step.TryGetProperty("invariant", out _)
                    || step.GetProperty("roles").GetString()
                        == string.Join(' ', experiment.World.Hosts.Select(FormatRole)),
                $"{step}: {string.Join(' ', experiment.World.Hosts.Select(FormatRole))}"
            );
            Assert.True(
                !step.TryGetProperty("correctIndex", out var correctIndex)
                    || correctIndex.GetInt32() < step.GetProperty("answers").GetArrayLength()
            );
        }

        // Some tours demonstrate an injected bug. This test runs them without the bug, so every invariant must hold.
        Assert.Null(experiment.Violation);
    }

    [Fact]
    public void Lagging_member_installs_a_snapshot()
    {
        var experiment = new LabExperiment(
            3,
            3,
            new ManualFault(SecondsToInstant(2), "kill-1"),
            new ManualFault(SecondsToInstant(8), "start-1")
        );
        experiment.RunUntil(SecondsToInstant(8.9));
        Assert.Equal(1, experiment.World.Counters.SnapshotsInstalled);
    }

    [Fact]
    public void Retry_on_another_member_returns_the_stored_id()
    {
        var experiment = new LabExperiment(926, 3, new ManualFault(SecondsToInstant(2), "kill-3"));
        var responses = new List<string>();
        experiment.World.Observer.CommandAttemptEnded = (attempt, outcome, result) =>
        {
            if (attempt.Command is NextIdsCommand { Name: "orders", IdempotencyKey: "10-3" })
            {
                responses.Add(
                    $"{attempt.TargetHost.MemberId}: {(outcome == AttemptOutcome.Completed ? $"{result.Ids.FirstId}, again: {result.IsReplayed}" : outcome)}"
                );
            }
        };
        experiment.RunUntil(SecondsToInstant(2.2));
        Assert.Equal(["3: Unknown", "2: 10, again: True"], responses);
    }

    private static Instant SecondsToInstant(double seconds) => new((long)Math.Round(seconds * 1e6));

    private static string FormatRole(SimulatedHost host) =>
        host.Process is null ? "down"
        : host.Process.IsPaused ? "frozen"
        : host.ProcessWithStartedMember!.Member!.Raft.Role switch
        {
            RaftRole.Leader => "leader",
            RaftRole.Follower => "follower",
            _ => "candidate",
        };
}
