//! The further public items of `seedstorm_plan`.

mod _root {
    use ::seedstorm_plan::TrialKind;

    variants!(TrialKind: JobCrash, JobOutage, JobRace, Callback, SecondUser, Interleaving, Brink, ColdCache,
        JointStart, Crowd, Again, SlowDependency, Deploy, Later, MoreData);
}
