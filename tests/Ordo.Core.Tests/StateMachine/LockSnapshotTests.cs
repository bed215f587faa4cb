using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests the snapshot sections of leases and locks.</summary>
public sealed class LockSnapshotTests
{
    private const int SnapshotPosition = 10;
    private const int EndRecordBytes = 18;

    private static readonly LeaseState Lease = new(Id: 1, OwnerUserId: 0, TtlMs: 1000, RenewalPosition: 5);
    private static readonly LeaseState[] Leases =
    [
        Lease,
        Lease with
        {
            Id = 2,
        },
        Lease with
        {
            Id = 3,
            IsRevoked = true,
        },
    ];
    private static readonly LockClaim Holder = new(
        "a",
        LeaseId: 1,
        OwnerUserId: 0,
        Limit: 1,
        Value: "",
        QueuePosition: 6,
        RequestPosition: 6,
        Token: 6
    );
    private static readonly LockClaim Waiter = Holder with
    {
        LeaseId = 2,
        QueuePosition = 7,
        RequestPosition = 7,
        Token = 0,
    };

    private static readonly Dictionary<string, LeaseState[]> InvalidLeases = new()
    {
        ["ID 0"] = [Lease with { Id = 0 }],
        ["duplicate"] = [Lease, Lease],
        ["descending IDs"] = [Lease with { Id = 2 }, Lease],
        ["renewed before its grant"] = [Lease with { Id = 6 }],
        ["renewed in the future"] = [Lease with { RenewalPosition = SnapshotPosition + 1 }],
        ["TTL out of range"] = [Lease with { TtlMs = long.MaxValue }],
        ["long password hash"] = [Lease with { PasswordHash = new byte[33] }],
        ["too many"] = [.. Leases, Lease with { Id = 4 }],
    };

    private static readonly Dictionary<string, LockClaim[]> InvalidClaims = new()
    {
        ["invalid name"] = [Holder with { LockName = "a b" }],
        ["limit 0"] = [Holder with { Limit = 0 }],
        ["long value"] = [Holder with { Value = new string('x', LockRules.MaxValueBytes + 1) }],
        ["unknown lease"] = [Holder with { LeaseId = 4 }],
        ["not the owner of the lease"] = [Holder with { OwnerUserId = 1 }],
        ["granted in the future"] = [Holder with { Token = SnapshotPosition + 1 }],
        ["queued in the future"] = [Holder, Waiter with { QueuePosition = SnapshotPosition + 1 }],
        ["requested in the future"] = [Holder with { RequestPosition = SnapshotPosition + 1 }],
        ["negative hold"] = [Holder with { HoldAtLeastMs = -1 }],
        ["grant time in the future"] = [Holder with { GrantedAtMs = long.MaxValue }],
        ["waiting reservation"] = [Holder, Waiter with { LeaseId = 0 }],
        ["two reservations from one command"] =
        [
            Holder with
            {
                LeaseId = 0,
            },
            Holder with
            {
                LeaseId = 0,
                LockName = "b",
            },
        ],
        ["waiter without a holder"] = [Waiter],
        ["waiter for a free semaphore"] = [Holder with { Limit = 2 }, Waiter with { Limit = 2 }],
        ["revoked waiter"] = [Holder, Waiter with { LeaseId = 3 }],
        ["two claims of one lease"] = [Holder, Waiter with { LeaseId = 1 }],
        ["two holders"] = [Holder, Waiter with { Token = 7 }],
        ["different limits"] = [Holder, Waiter with { Limit = 2 }],
        ["queue out of order"] = [Holder, Waiter with { QueuePosition = 5 }],
        ["too many"] = [Holder, Waiter, Holder with { LockName = "b" }],
    };

    public static TheoryData<string> InvalidLeaseNames => [.. InvalidLeases.Keys];

    public static TheoryData<string> InvalidClaimNames => [.. InvalidClaims.Keys];

    [Fact]
    public void Accepts_the_records_from_which_the_invalid_ones_are_derived() => LoadRecords(Leases, [Holder, Waiter]);

    [Theory]
    [MemberData(nameof(InvalidLeaseNames))]
    public void Rejects_an_invalid_lease(string name) =>
        Assert.Throws<StateCorruptException>(() => LoadRecords(InvalidLeases[name], []));

    [Theory]
    [MemberData(nameof(InvalidClaimNames))]
    public void Rejects_an_invalid_claim(string name) =>
        Assert.Throws<StateCorruptException>(() => LoadRecords(Leases, InvalidClaims[name]));

    [Fact]
    public void A_state_from_a_snapshot_has_the_same_results_events_and_usage_as_the_original()
    {
        var seed = TestSeed.Get();
        var random = new SeededRandom((ulong)seed);
        var modules = TestModules.Unaudited.WithLimits(new StateLimits { MaxLeases = 8 });
        var original = new StateMachineDriver(new OrdoState(modules));
        original.SenderPrincipal = original
            .CreateOrUpdateUserWithPermission("root", Permission.Admin, quotaPercent: 100)
            .TokenPrincipal;
        for (var step = 0; step < TestRun.ChooseCount(usual: 1000, exhaustive: 3000); step++)
        {
            var command = CreateRandomCommand(random, original.State);
            var snapshot = original.State.CreateSnapshot();
            original.Events.Clear();
            original.ClusterTimeMs++;
            var result = original.Apply(command);

            // The snapshot is written after the command, which must not affect it.
            var copy = new StateMachineDriver(SnapshotHelpers.LoadStateFromSnapshot(snapshot.ToBytes(), modules))
            {
                ClusterTimeMs = original.ClusterTimeMs,
            };
            Assert.True(
                copy.ApplyAs(original.SenderPrincipal, command) == result
                    && copy.Events.SequenceEqual(original.Events)
                    && copy.State.Hash == original.State.Hash
                    && copy.State.Quotas.Memory.UsedBytes == original.State.Quotas.Memory.UsedBytes,
                $"seed {seed}, step {step}: {command}"
            );
        }
    }

    private static Command CreateRandomCommand(SeededRandom random, OrdoState state)
    {
        var lease = state.Leases.EnumerateAfter(0).ElementAtOrDefault(random.Next(state.Leases.Count + 1));
        var limit = 1 + random.Next(3);
        var name = $"lock-{limit}";
        var passwordHash = new byte[LeaseRules.PasswordHashLength];
        return random.Next(22) switch
        {
            < 3 => new CreateLeaseCommand(1000, random.NextBool(0.5) ? passwordHash : null),
            3 => new RenewLeasesCommand([lease.Id]),
            4 => new ResumeLeaseCommand(lease.Id, passwordHash, 2000),
            5 => new DeleteLeaseCommand(lease.Id),
            6 => new RevokeLeaseCommand(lease.Id),
            7 or 8 => new ExpireLeaseCommand(lease.Id, lease.RenewalPosition),
            9 or 10 => new ReleaseLockCommand(name, lease.Id),
            11 => new WithdrawLockClaimCommand(
                name,
                lease.Id,
                state.Locks.FindClaim(name, lease.Id)?.QueuePosition ?? 0
            ),
            12 => new SweepLocksCommand(),
            13 => new DeleteLockReservationsCommand(name),
            _ => new AcquireLockCommand(
                name,
                lease.Id,
                Enqueue: random.NextBool(0.8),
                limit,
                Value: "Zürich",
                HoldAtLeastMs: 30 * random.Next(3)
            ),
        };
    }

    /// <summary>Loads a snapshot without its end record, so that the hash cannot cause a rejection.</summary>
    private static void LoadRecords(LeaseState[] leases, LockClaim[] claims)
    {
        var driver = new StateMachineDriver();
        while (driver.State.Position < SnapshotPosition)
        {
            driver.NextIds();
        }

        var snapshot = new ByteWriter();
        snapshot.WriteBytes(driver.State.ToSnapshotBytes().AsSpan(..^EndRecordBytes));
        WriteSection(snapshot, "leases", leases);
        WriteSection(snapshot, "locks", claims);
        var modules = OrdoModules.Default.WithLimits(new StateLimits { MaxLeases = 3, MaxLockClaims = 2 });
        new StateSnapshotLoader(modules).LoadChunk(snapshot.WrittenSpan);
    }

    private static void WriteSection<TRecord>(ByteWriter snapshot, string name, TRecord[] records)
        where TRecord : IStateRecord
    {
        var writer = new ByteWriter();
        writer.WriteByte(StateSnapshot.SectionHeaderKind);
        writer.WriteString(name);
        writer.WriteByte(1);
        snapshot.WriteLengthPrefixedBytes(writer.WrittenSpan);
        foreach (var record in records)
        {
            writer.Clear();
            record.WriteTo(writer);
            snapshot.WriteLengthPrefixedBytes(writer.WrittenSpan);
        }
    }
}
