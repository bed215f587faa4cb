using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A condition on a command. The command is executed only if this token still holds this lock.</summary>
public sealed record CommandFence(string LockName, ulong Token)
{
    /// <summary>Returns an error message if the name is invalid, and otherwise null.</summary>
    public string? Validate() => ResourceNameRules.Validate(LockName, subject: "lock");

    internal static CommandFence Read(ref ByteReader reader) => new(reader.ReadString(), reader.ReadVarUInt64());

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteString(LockName);
        writer.WriteVarUInt64(Token);
    }
}

/// <summary>Lets the kernel check a <see cref="CommandFence"/> without knowing the module that implements locks.</summary>
public interface ILockFenceView
{
    /// <summary>Returns whether the token belongs to a current holder of the lock.</summary>
    bool IsHeld(CommandFence fence);
}
