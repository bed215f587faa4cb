using System.Collections.Generic;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// A request that changes the state, and therefore goes through the log. Modules define the commands.
/// </summary>
public abstract record Command
{
    private protected Command() { }

    /// <summary>
    /// The name of the resource that the command is about, or empty if it is about the whole cluster.
    /// </summary>
    public virtual string TargetName => "";

    /// <summary>The lock that must be held when the command is applied, or null. It is encoded in the header.</summary>
    public CommandFence? Fence { get; init; }

    /// <summary>
    /// The permission that the sender needs on the resource <see cref="TargetName"/>. If the name is empty, the sender
    /// needs the permission on all resources.
    /// </summary>
    public Permission RequiredPermission => GetDefinition().RequiredPermission;

    /// <summary>
    /// The permissions that the sender needs besides <see cref="RequiredPermission"/>. For example, creating a sequence
    /// needs the admin permission on its name. The sender does not need them if <see cref="OnlyConfirms"/> returns
    /// true.
    /// </summary>
    /// <remarks>
    /// Declare such a permission here instead of checking it in the handler, so that members can keep a forbidden
    /// command out of the log. A command with <see cref="CommandDefinition.ValidateInPlace"/> cannot have extra
    /// permissions, because it is not decoded into an object on which this property could be read.
    /// </remarks>
    public virtual IReadOnlyList<(Permission Permission, string Name)> ExtraPermissions => [];

    /// <summary>
    /// The lowest feature level at which the cluster can apply this command.
    /// </summary>
    public int RequiredFeatureLevel => GetDefinition().RequiredFeatureLevel;

    /// <summary>
    /// The size of the user data in the command, in bytes. Fields that are always short do not count.
    /// </summary>
    public virtual long PayloadSizeBytes => 0;

    /// <summary>
    /// Whether the command stores data that can fill a disk quickly, such as messages. Members do not propose such a
    /// command while a voter is low on disk space.
    /// </summary>
    /// <remarks>
    /// This is always false for a batch, because rejecting a batch would also reject its other commands. While disk
    /// space is low, the code that builds batches must therefore submit such commands on their own.
    /// </remarks>
    public virtual bool AddsBulkData => false;

    /// <summary>How many requests of clients the command carries.</summary>
    public virtual int RequestCount => 1;

    /// <summary>Whether the command is of a kind that a <see cref="BatchCommand"/> accepts, and is small.</summary>
    public virtual bool FitsInBatch => GetDefinition().IsBatchable;

    /// <inheritdoc cref="CommandDefinition.IsRenewal"/>
    public bool IsRenewal => GetDefinition().IsRenewal;

    /// <summary>Estimates what the command will cost each member, in the units of <see cref="CommandWork"/>.</summary>
    /// <remarks>
    /// The estimate decides only when the command is proposed, so it may be rough and may change between versions.
    /// </remarks>
    /// <param name="state">The proposing member's state, which may lack the effects of the latest commands.</param>
    public virtual long EstimateWork(IStateView state) => CommandWork.Expensive;

    /// <summary>
    /// Returns the ID of the user whose data this command cleans up, such as the owner of an expiring lease. Returns 0
    /// if that data has no owner, and null if the command is not a cleanup. Members queue cleanups by user, so that one
    /// user's many cleanups do not delay those of another.
    /// </summary>
    public virtual ulong? FindCleanupUserId(IStateView state) => null;

    /// <summary>Returns a message that describes the first invalid field, or null if the command is valid.</summary>
    public abstract string? Validate();

    /// <summary>
    /// Returns whether this command would create a resource that already exists. The command then only checks the
    /// settings, and needs no <see cref="ExtraPermissions"/>. An application can thus send its create requests at every
    /// start without being an admin.
    /// </summary>
    public virtual bool OnlyConfirms(IStateView state) => false;

    /// <summary>Returns the fields that <c>ordo wal</c> prints after the target name.</summary>
    /// <remarks>Each value is a string, a long or a bool. Leave out secrets and user data.</remarks>
    public virtual IEnumerable<(string Name, object Value)> DescribeFields() => [];

    /// <summary>
    /// Omits the properties of this base class from <c>ToString</c>, so that the output shows only the members of the
    /// derived command.
    /// </summary>
    protected virtual bool PrintMembers(StringBuilder builder) => false;

    internal abstract CommandDefinition GetDefinition();

    /// <summary>
    /// Writes the fields that follow the target name. The decoder in the command's <see cref="CommandDefinition"/>
    /// reads them back.
    /// </summary>
    internal virtual void WriteFields(ByteWriter writer) { }

    /// <summary>Writes the body of the command, which consists of the kind, the target name and the fields.</summary>
    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteByte(GetDefinition().Kind);
        writer.WriteString(TargetName);
        WriteFields(writer);
    }
}
