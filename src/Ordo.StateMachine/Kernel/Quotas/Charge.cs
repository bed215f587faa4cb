namespace Ordo.StateMachine;

/// <summary>What one or more records count against the quota of their owner.</summary>
/// <param name="OwnerUserId">The <see cref="AccessUser.Id"/> of the owner, or 0 if there is none.</param>
internal readonly record struct Charge(QuotaResource Resource, ulong OwnerUserId, QuotaUsage Usage)
{
    /// <summary>The charge of records whose number is limited by something other than a quota.</summary>
    public static Charge None => default;
}
