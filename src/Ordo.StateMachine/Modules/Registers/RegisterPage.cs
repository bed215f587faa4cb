using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>One page of a register, and the cursor for the next page.</summary>
public sealed record RegisterPage(IReadOnlyList<IssuedNumberDescription> Numbers, RegisterCursor NextCursor)
{
    public bool IsLastPage => NextCursor.PeriodStartDate == DateOnly.MaxValue;
}
