//! Tasks: how they start, give a value and stop; blocking work; local tasks; `select!`.

use crate::arms::Place;
use rt::task::{
    JoinError, JoinSet, LocalSet, TaskGroup, background, blocking, blocking_cores, spawn, spawn_local, work,
    yield_now,
};
use rt::time::sleep;
use std::cell::Cell;
use std::future::pending;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use tokio::sync::oneshot;

both_arms! {
    a_task_gives_its_value,
    a_task_goes_on_without_its_handle,
    an_aborted_task_ends_without_a_value,
    an_aborted_task_drops_what_it_holds,
    an_abort_after_the_end_changes_nothing,
    tasks_take_turns,
    a_dropped_group_stops_its_tasks,
    blocking_work_gives_its_value,
    blocking_work_lets_other_tasks_run,
    background_work_gives_its_value_and_lets_other_tasks_run,
    a_task_that_yields_lets_others_run,
    work_is_done_when_it_was_told,
    local_tasks_run_while_their_set_is_driven,
    a_set_is_done_with_its_last_task,
    local_tasks_are_joined_and_stopped,
    select_takes_the_first_ready_branch,
    select_drops_the_others,
}

async fn a_task_gives_its_value(_: Place) {
    assert_eq!(spawn(async { 7 }).await, Ok(7));
    let nested = spawn(async { spawn(async { "inner" }).await });
    assert_eq!(nested.await, Ok(Ok("inner")));
}

async fn a_task_goes_on_without_its_handle(_: Place) {
    let (sender, receiver) = oneshot::channel();
    drop(spawn(async move {
        sleep(Duration::from_millis(5)).await;
        sender.send(1).unwrap();
    }));
    assert_eq!(receiver.await, Ok(1));
}

async fn an_aborted_task_ends_without_a_value(_: Place) {
    let task = spawn(pending::<u8>());
    sleep(Duration::from_millis(5)).await;
    task.abort();
    assert_eq!(task.await, Err(JoinError::Stopped));

    // Before it ever ran.
    let task = spawn(pending::<u8>());
    task.abort();
    let error = task.await.unwrap_err();
    assert!(error.is_cancelled() && !error.is_panic());
}

/// For real alone: in a simulation a panic ends the run, which `simulation` tests.
#[test]
fn a_task_that_panics_is_told_from_a_stopped_one() {
    crate::arms::run_real(|_| {
        Box::pin(async {
            let ended: Result<(), JoinError> = spawn(async { panic!("on purpose") }).await;
            let error = ended.unwrap_err();
            assert!(error.is_panic() && !error.is_cancelled(), "{error}");
        })
    });
}

async fn an_aborted_task_drops_what_it_holds(_: Place) {
    let (held, dropped) = oneshot::channel::<()>();
    let task = spawn(async move {
        let _held = held;
        pending::<()>().await;
    });
    sleep(Duration::from_millis(5)).await;
    task.abort();
    assert!(dropped.await.is_err(), "nothing was sent");
}

async fn an_abort_after_the_end_changes_nothing(_: Place) {
    let (done, ended) = oneshot::channel();
    let task = spawn(async move {
        done.send(()).unwrap();
        3
    });
    ended.await.unwrap();
    sleep(Duration::from_millis(20)).await;
    task.abort();
    assert_eq!(task.await, Ok(3));
}

async fn tasks_take_turns(_: Place) {
    let (ping, pinged) = oneshot::channel();
    let (pong, ponged) = oneshot::channel();
    let first = spawn(async move {
        ping.send(1).unwrap();
        ponged.await.unwrap()
    });
    let second = spawn(async move { pong.send(pinged.await.unwrap() + 1).unwrap() });
    assert_eq!(first.await, Ok(2));
    second.await.unwrap();
}

async fn a_dropped_group_stops_its_tasks(_: Place) {
    let group = TaskGroup::default();
    let turns = Arc::new(AtomicU32::new(0));
    let mut ends = Vec::new();
    for _ in 0..3 {
        let (held, dropped) = oneshot::channel::<()>();
        let turns = turns.clone();
        group.spawn(async move {
            let _held = held;
            loop {
                turns.fetch_add(1, Ordering::SeqCst);
                sleep(Duration::from_millis(1)).await;
            }
        });
        ends.push(dropped);
    }
    while turns.load(Ordering::SeqCst) < 6 {
        sleep(Duration::from_millis(5)).await;
    }
    drop(group);
    for end in ends {
        assert!(end.await.is_err(), "nothing was sent");
    }
    let at_the_end = turns.load(Ordering::SeqCst);
    sleep(Duration::from_millis(30)).await;
    assert_eq!(turns.load(Ordering::SeqCst), at_the_end);
}

async fn blocking_work_gives_its_value(_: Place) {
    let text = String::from("moved in");
    assert_eq!(blocking(move || text + " and out").await, "moved in and out");
}

async fn blocking_work_lets_other_tasks_run(_: Place) {
    let works: Vec<_> = (0..20u32).map(|number| spawn(blocking(move || number * 2))).collect();
    let other = spawn(async { sleep(Duration::from_millis(1)).await });
    for (number, work) in (0..).zip(works) {
        assert_eq!(work.await, Ok(number * 2));
    }
    assert_eq!(other.await, Ok(()));
}

async fn background_work_gives_its_value_and_lets_other_tasks_run(_: Place) {
    assert_eq!(background(|| 6 * 7).await, 42);
    let works: Vec<_> = (0..40).map(|number| spawn(background(move || number))).collect();
    for (number, work) in works.into_iter().enumerate() {
        assert_eq!(work.await, Ok(number));
    }
    // Given up, it is done all the same, and nobody hears of it.
    drop(background(|| ()));
    assert_eq!(background(|| 7).await, 7);
}

async fn a_task_that_yields_lets_others_run(_: Place) {
    let turns = Arc::new(AtomicU32::new(0));
    let other = spawn({
        let turns = turns.clone();
        async move {
            turns.store(1, Ordering::SeqCst);
        }
    });
    // It ends only if the other one had its turn.
    while turns.load(Ordering::SeqCst) == 0 {
        yield_now().await;
    }
    assert_eq!(other.await, Ok(()));
}

async fn work_is_done_when_it_was_told(_: Place) {
    work(1_000);
    assert_eq!(spawn(async { work(1_000_000) }).await, Ok(()));
    blocking(|| work(1_000_000)).await;
    assert!(blocking_cores() >= 1);
}

async fn local_tasks_run_while_their_set_is_driven(place: Place) {
    let main = place.process(|| async {
        let pause = || sleep(Duration::from_millis(20));
        let (tasks, turns) = (LocalSet::new(), Rc::new(Cell::new(0)));
        let counted = turns.clone();
        let counting = tasks.spawn_local(async move {
            while counted.get() < 1_000_000 {
                counted.set(counted.get() + 1);
                sleep(Duration::from_millis(1)).await;
            }
        });
        pause().await;
        assert_eq!(turns.get(), 0, "nobody drove the set");
        tasks.run_until(pause()).await;
        let driven = turns.get();
        assert!(driven > 0);
        pause().await;
        assert_eq!(turns.get(), driven, "nobody drove the set any more");
        drop(tasks);
        assert_eq!(counting.await, Err(JoinError::Stopped));
        assert_eq!(Rc::strong_count(&turns), 1, "the task lives without its set");
    });
    main.await;
}

async fn a_set_is_done_with_its_last_task(place: Place) {
    let main = place.process(|| async {
        let (tasks, ended) = (LocalSet::new(), Rc::new(Cell::new(0)));
        for number in 1..=3 {
            let ended = ended.clone();
            tasks.spawn_local(async move {
                sleep(number * Duration::from_millis(5)).await;
                // One more, on the same set.
                spawn_local(async move {
                    yield_now().await;
                    ended.set(ended.get() + 1);
                });
            });
        }
        tasks.await;
        assert_eq!(ended.get(), 3);
    });
    main.await;
}

async fn local_tasks_are_joined_and_stopped(place: Place) {
    let main = place.process(|| async {
        let tasks = LocalSet::new();
        let driven = tasks.run_until(async {
            let text = Rc::new(String::from("shared"));
            let same = text.clone();
            assert_eq!(spawn_local(async move { same.len() }).await, Ok(6));
            let stopped = spawn_local(pending::<()>());
            stopped.abort();
            assert_eq!(stopped.await, Err(JoinError::Stopped));
            let mut set = JoinSet::new();
            set.spawn_local(async move { text });
            let text = set.join_next().await.unwrap().unwrap();
            assert_eq!(Rc::strong_count(&text), 1);
            // What is `Send` runs beside them as ever.
            assert_eq!(spawn(async { 7 }).await, Ok(7));
        });
        driven.await;
    });
    main.await;
}

async fn select_takes_the_first_ready_branch(_: Place) {
    for _ in 0..200 {
        let first = rt::select! {
            () = pending::<()>() => 0,
            () = async {} => 1,
            () = async {} => 2,
        };
        assert_eq!(first, 1);
    }
    let late = rt::select! {
        () = sleep(Duration::from_secs(30)) => "slow",
        () = sleep(Duration::from_millis(5)) => "quick",
    };
    assert_eq!(late, "quick");
}

async fn select_drops_the_others(_: Place) {
    let (held, dropped) = oneshot::channel::<()>();
    let loser = async move {
        let _held = held;
        pending::<()>().await;
    };
    rt::select! {
        () = loser => unreachable!("it never ends"),
        () = sleep(Duration::from_millis(1)) => {}
    }
    assert!(dropped.await.is_err(), "nothing was sent");
}
