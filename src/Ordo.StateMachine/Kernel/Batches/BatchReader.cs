using System.Diagnostics;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Reads the commands of an encoded <see cref="BatchCommand"/> without copying them.</summary>
internal ref struct BatchReader
{
    private readonly ModuleSet _modules;
    private readonly Command?[]? _decodedItems;
    private ByteReader _fields;
    private int _nextIndex;

    public BatchReader(scoped in EncodedCommand batch, ModuleSet modules)
    {
        _modules = modules;
        _decodedItems = batch.DecodedItems;
        _fields = new ByteReader(batch.Fields);
        Count = _fields.ReadBoundedVarInt32(BatchCommand.MaxItems);
    }

    public int Count { get; }

    /// <summary>Returns whether a batch and all of its commands are complete and valid.</summary>
    /// <param name="items">The commands that validation has decoded, so that they need not be decoded again.</param>
    public static bool IsValid(in EncodedCommand batch, ModuleSet modules, out Command?[] items)
    {
        var reader = new BatchReader(batch, modules);
        items = new Command?[reader.Count];
        for (var i = 0; i < items.Length; i++)
        {
            var isValid =
                reader.TryRead(out var command)
                && command.Definition.IsBatchable
                && (command.SessionRequestId?.Validate() ?? command.Fence?.Validate()) is null
                && command.HasValidFields(modules, out items[i]);
            if (!isValid)
            {
                return false;
            }
        }

        return reader is { Count: > 0, _fields.IsFullyConsumed: true }
            && batch is { TargetName.IsEmpty: true, SessionRequestId: null, Fence: null };
    }

    /// <summary>
    /// Returns whether a command of a valid batch has <see cref="CommandDefinition.NotifiesAllMembers"/>.
    /// </summary>
    public static bool NotifiesAllMembers(in EncodedCommand batch, ModuleSet modules)
    {
        var reader = new BatchReader(batch, modules);
        for (var remaining = reader.Count; remaining > 0; remaining--)
        {
            if (reader.ReadNext().Definition.NotifiesAllMembers)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Decodes a valid batch.</summary>
    public static BatchCommand Decode(in EncodedCommand batch, ModuleSet modules)
    {
        var reader = new BatchReader(batch, modules);
        var items = new BatchItem[reader.Count];
        for (var i = 0; i < items.Length; i++)
        {
            var command = reader.ReadNext();
            items[i] = new BatchItem(command.ToCommand() with { Fence = command.Fence }, command.SessionRequestId);
        }

        return new BatchCommand(items);
    }

    /// <summary>Reads the next of the <see cref="Count"/> commands of a valid batch.</summary>
    public EncodedCommand ReadNext() =>
        TryRead(out var command)
            ? command with
            {
                Decoded = _decodedItems?[_nextIndex++],
            }
            : throw new UnreachableException("A malformed batch has passed validation.");

    private bool TryRead(out EncodedCommand command)
    {
        SessionRequestId? session = _fields.ReadBool() ? SessionRequestId.Read(ref _fields) : null;
        var fence = _fields.ReadBool() ? CommandFence.Read(ref _fields) : null;
        var body = _fields.ReadBytes((int)_fields.ReadUInt32());
        return EncodedCommand.TrySplit(body, session, fence, _modules, out command);
    }
}
