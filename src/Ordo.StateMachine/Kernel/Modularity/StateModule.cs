using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One feature of the state machine, with its commands, results, reads, events and snapshot section.</summary>
/// <remarks>
/// A module must be deterministic. Its behavior may depend only on the commands that it has executed. Its snapshot
/// section must hold all state that affects its behavior. The module stores the records of that section in tables,
/// which keep the content hash and the quota usage up to date. See <see cref="RecordTracker"/>.
/// </remarks>
internal abstract class StateModule
{
    /// <summary>The name of the module's snapshot section. It must be unique, and must never change.</summary>
    public abstract string SectionName { get; }

    /// <summary>The version of the section that the module writes.</summary>
    public virtual byte SectionVersion => 1;

    /// <summary>
    /// Registers the module's commands, result payloads and read-only interface. The registry calls this method once,
    /// when it adds the module.
    /// </summary>
    public abstract void Register(ModuleRegistry registry);

    /// <summary>
    /// Removes the records that have expired as of the current cluster time. <see cref="OrdoState"/> calls this method
    /// before every command.
    /// </summary>
    /// <remarks>Each call must do a bounded amount of work, and must remove the same records on every member.</remarks>
    public virtual void RemoveExpired(CommandContext context) { }

    /// <summary>Finds the result of one of the module's commands by its idempotency key, and changes nothing.</summary>
    /// <returns>
    /// The result as the first execution returned it, or null if the key has no result for this request.
    /// </returns>
    public virtual CommandResult? FindResultByIdempotencyKey(Command command, long clusterTimeMs) => null;

    /// <summary>
    /// Lets the module replace a stored result before a session returns it for a retry. Override this method if a
    /// result can become unsafe to use, for example because an issued number is later voided. The method must not
    /// change the state.
    /// </summary>
    public virtual CommandResult ReviseStoredResult(Command command, in CommandResult result) => result;

    /// <summary>Returns the audit record of a command, or null if the command is not administrative.</summary>
    /// <remarks>
    /// This method runs before the command, and must not change the state. The record is stored only if the command
    /// succeeds and changes something. Records are part of the replicated state, so changing a text in them changes the
    /// format of the log. Never record a token hash, an ID of an ACL, or the data of a message or node.
    /// </remarks>
    public virtual AuditRecord? DescribeChange(Command command, CommandContext context) => null;

    /// <summary>
    /// Returns how full the disk budget may be before this command is rejected for lack of space for its audit record.
    /// </summary>
    public virtual AuditLimit GetAuditLimit(Command command) => AuditLimit.Early;

    /// <summary>
    /// Called instead of the command's handler if the audit record does not fit. Returns the result for the client.
    /// Override this method if even a rejected command must update the module's state.
    /// </summary>
    public virtual CommandResult RejectUnrecorded(Command command, CommandResult rejection, CommandContext context) =>
        rejection;

    /// <summary>Turns the state of a backup into the initial state of a new cluster.</summary>
    /// <remarks>
    /// The old cluster may have applied more commands after the backup, and clients may have seen them.
    /// </remarks>
    /// <param name="context">
    /// The position at which the new cluster starts, the cluster time of the backup, and the time of the restore.
    /// </param>
    /// <param name="backupTimeMs">The time of the backup, for display only. Expiry uses the cluster time.</param>
    public virtual void OnRestore(CommandContext context, long backupTimeMs) { }

    /// <summary>
    /// Adds the module's records to a snapshot, in groups called parts. The snapshot writes the parts in the order in
    /// which they were added.
    /// </summary>
    /// <remarks>
    /// This method runs on the event loop and must be quick. Another thread writes the parts while further commands are
    /// applied. A part must therefore copy mutable data, and may share only immutable data. A module without records
    /// gets no snapshot section, so builds that lack the module can still load the snapshot.
    /// </remarks>
    public abstract void CaptureSnapshot(ICollection<ISnapshotPart> parts);

    /// <summary>
    /// Returns whether a snapshot record of one kind may follow a record of another kind. For the first record of the
    /// section, <paramref name="previousKind"/> is 0.
    /// </summary>
    /// <remarks>
    /// The content hash does not depend on the order of records, so the module has to check the order.
    /// </remarks>
    public virtual bool CanRecordFollow(byte previousKind, byte kind) => kind >= previousKind;

    /// <summary>
    /// Loads one record of the module's section. Returns false if it is invalid or of an unknown kind.
    /// </summary>
    /// <param name="kind">The first byte of the record. Each module defines its own kinds, from 1 to 254.</param>
    /// <param name="fields">Reads the record, and has read the kind. The module must read all the rest.</param>
    /// <param name="context">The position and cluster time of the snapshot.</param>
    public abstract bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context);

    /// <summary>
    /// Checks what no single record can show, such as that none is missing. The loader calls this method after the
    /// last record of the snapshot.
    /// </summary>
    public virtual bool AreLoadedRecordsConsistent() => true;

    /// <summary>Completes the module's indexes after a snapshot has been loaded and checked.</summary>
    public virtual void FinishLoading() { }
}

/// <summary>The services that <see cref="OrdoState"/> shares with all feature modules.</summary>
internal sealed record ModuleServices(
    RecordTracker Tracker,
    StateLimits Limits,
    QuotaTable Quotas,
    HistoryModule History,
    IdempotencyKeyStore IdempotencyKeys,
    AccessTable Access,
    CoreModule Core
)
{
    public WorkMeter Work => Tracker.Work;

    /// <summary>Returns whether the rules of a <see cref="FeatureLevel"/> apply at the current position.</summary>
    public bool HasFeatureLevel(int level) => Core.ClusterFeatureLevel >= level;
}
