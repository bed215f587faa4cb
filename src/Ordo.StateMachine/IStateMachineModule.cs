using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// One feature of the state, whose folder holds all of it: what its commands do, and what it remembers.
/// </summary>
/// <remarks>
/// Its commands have the sixteen kinds of its place among the features, the first one those below 16.
/// </remarks>
internal interface IStateMachineModule
{
    /// <summary>Executes one of its commands, whose fields are sound. A refusal changes nothing.</summary>
    CommandResult ExecuteCommand(in EncodedCommand command, CommandContext context);

    /// <summary>
    /// Lets a few of the things go whose time has come, before each command: the same ones on every member.
    /// </summary>
    void RemoveExpired(long timeMs);

    /// <summary>
    /// What a command got whose effect came in a snapshot, found by its key. False: unknown here (INVARIANTS 12).
    /// </summary>
    /// <param name="digest">That of the command's <see cref="EncodedCommand.Body"/>.</param>
    bool TryFindStoredResult(Command command, ulong digest, long timeMs, out CommandResult result);

    /// <summary>Adds its records as they are now; another thread writes them while the state goes on.</summary>
    void AddSnapshotSections(ICollection<ISnapshotSection> sections);

    /// <summary>
    /// Takes a record out of an image. False: it does not fit to those before; null: it belongs to another feature.
    /// </summary>
    bool? TryLoadSnapshotRecord(
        RecordKind kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    );
}

/// <summary>Records that stand together in an image.</summary>
internal interface ISnapshotSection
{
    /// <summary>The kind of the first one, which is its place in the image.</summary>
    RecordKind FirstRecordKind { get; }

    void WriteTo(StateSnapshotWriter writer);
}
