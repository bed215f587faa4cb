using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests that snapshot records with invalid values are rejected without the help of the state hash.</summary>
public sealed class DamagedRecordTests
{
    [Theory]
    [InlineData(1, IdempotencyKeyRules.MinRetentionMs, false)]
    [InlineData(0, IdempotencyKeyRules.MinRetentionMs, true)]
    [InlineData(1, IdempotencyKeyRules.MinRetentionMs - 1, true)]
    public void Sequence_must_have_a_valid_step_and_retention(long step, long retentionMs, bool fails)
    {
        var reader = new ByteReader(EncodeWithoutKind(SequenceState.Create("a", start: 1, step, retentionMs)));

        SequenceState.Read(ref reader);

        Assert.Equal(fails, reader.HasFailed);
    }

    [Theory]
    [InlineData(Suspension.MustBeNamed, 1, true)]
    [InlineData(Suspension.None, 1, false)]
    [InlineData((Suspension)3, 1, false)]
    [InlineData(Suspension.Suspended, -1, false)]
    public void Suspended_names_must_have_a_suspension_and_a_time(Suspension suspension, long timeMs, bool isValid)
    {
        var reader = new ByteReader(EncodeWithoutKind(new SuspendedNamesRow(suspension, timeMs)));

        Assert.Equal(isValid, SuspendedNamesRow.TryRead(ref reader, out _));
    }

    [Theory]
    [InlineData(Permission.Read, false)]
    [InlineData((Permission)99, true)]
    public void User_must_have_known_permissions(Permission permission, bool fails)
    {
        var writer = new ByteWriter();
        new AccessUser("app", default, [new AccessRule(permission, "")]).WriteTo(writer);
        var reader = new ByteReader(writer.WrittenSpan);

        AccessUser.Read(ref reader);

        Assert.Equal(fails, reader.HasFailed);
    }

    private static byte[] EncodeWithoutKind(IStateRecord record)
    {
        var writer = new ByteWriter();
        record.WriteTo(writer);
        return writer.ToArray()[1..];
    }
}
