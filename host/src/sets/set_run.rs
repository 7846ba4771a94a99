//! The operations of a run on the set of its owner.

mod deletion;
mod last_word;
mod protection;
mod reconcile;

use configurator_core::fault::Fault;
use configurator_core::plan::{Failure, Plan};
use configurator_core::run::{SetOutcome, SetRequest};

pub(crate) use self::deletion::{Deleting, Moment};
pub(crate) use self::last_word::Reply;
pub(super) use self::last_word::weakened_by;
use super::context::SetContext;
use super::events::SetEvents;
use super::faults::restart_instead_of_resend;
use super::findings::Unattended;
use super::inspection::Inspector;
use super::live::LiveSet;
use super::member_reads::{AnsweredReads, MemberReader, MissedMember};
use super::outcome::AttemptEnd;
use super::owner::{OwnerReader, inventory_owner};
use super::registry::{Inbox, TakenSet};
use super::storage::SetStorage;
use super::undo::Histories;

/// The number of times that one inspection starts over because members have changed meanwhile.
const MAX_ROUNDS: usize = 8;

/// The entry to the set of a run's owner. It decides the order of the work, and leaves each job to a part.
pub(crate) struct SetRun<'a> {
    /// The source of the parts that serve one stage only, or that must redact more secrets than the run knows.
    context: SetContext<'a>,
    storage: SetStorage<'a>,
    histories: Histories<'a>,
    owners: OwnerReader<'a>,
    events: SetEvents<'a>,
}

impl<'a> SetRun<'a> {
    pub(crate) fn new(context: SetContext<'a>) -> Self {
        Self {
            storage: SetStorage::new(&context),
            histories: Histories::new(&context),
            owners: OwnerReader::new(&context),
            events: SetEvents::new(&context),
            context,
        }
    }

    /// Returns the plan with the results of its reads of members, or `None` if it has no such read.
    pub(crate) async fn read_members(&self, plan: &Plan) -> Result<Option<AnsweredReads>, Failure> {
        let reader = MemberReader::new(&self.context);
        reader.answer(plan).await.map_err(|fault| Failure {
            request_name: "member".to_owned(),
            ..self.failure(fault)
        })
    }

    /// Returns an entry of a returned set that has an object, although the handler's read of its member has not shown it.
    pub(crate) async fn find_missed(
        &self,
        request: &SetRequest,
    ) -> Result<Option<MissedMember>, Failure> {
        let reader = MemberReader::new(&self.context);
        reader.find_missed(request).await.map_err(|fault| Failure {
            request_name: "member".to_owned(),
            ..self.failure(fault)
        })
    }

    /// Brings the status of the owner's set up to date, if the owner has a set. Writes no member.
    ///
    /// # Errors
    /// Fails if the host cannot read the inventory or write the status of the set.
    pub(crate) async fn inspect(&self, why: Unattended) -> Result<(), Failure> {
        let inspected = self.try_inspect(why).await;
        inspected.map_err(|fault| self.failure(fault))
    }

    async fn try_inspect(&self, why: Unattended) -> Result<(), Fault> {
        let SetContext { run, sets, .. } = self.context;
        let Some(owner) = run.members().first() else {
            return Ok(());
        };
        if !sets.is_inspectable(&owner.key, &owner.uid).await? {
            return Ok(());
        }
        for _ in 0..MAX_ROUNDS {
            let TakenSet { live, inbox, .. } = sets.take(&owner.key, &owner.uid);
            let mut set = match live {
                Some(live) => live,
                None => self.storage.load(&inventory_owner(run, owner)).await?,
            };
            let redactor = set
                .redactor
                .as_ref()
                .unwrap_or(self.context.redactor)
                .clone();
            let redacting = SetContext {
                redactor: &redactor,
                ..self.context
            };
            Inspector::new(&redacting)
                .update_status(&mut set, owner, why)
                .await?;
            set.forget_failures();
            if !sets.put(set, &inbox, self.context.clock.now()) {
                break;
            }
        }
        Ok(())
    }

    /// Returns a set to the registry. If watch events since the last plan changed anything, the run resumes immediately.
    fn put(&self, mut set: Box<LiveSet>, inbox: &Inbox, outcome: AttemptEnd) -> AttemptEnd {
        match outcome {
            AttemptEnd::Failed(_) => set.forget_failures(),
            // The awaited members may need one that has failed.
            AttemptEnd::Waiting(None) if set.first_failure().is_some() => set.forget_failures(),
            AttemptEnd::Waiting(_) | AttemptEnd::Complete => {}
        }
        let now = self.context.clock.now();
        let outcome = match outcome {
            AttemptEnd::Waiting(at) if set.forget_unwatched_gates() => {
                let soon = now.after(super::pre_terminate::POLL_INTERVAL);
                AttemptEnd::Waiting(Some(at.map_or(soon, |at| at.min(soon))))
            }
            outcome => outcome,
        };
        match self.context.sets.put(set, inbox, now) {
            true => AttemptEnd::Waiting(Some(now)),
            false => outcome,
        }
    }

    fn outcome(&self, result: Result<SetOutcome, Fault>) -> SetOutcome {
        result.unwrap_or_else(|fault| SetOutcome::Refused(self.failure(fault)))
    }

    fn failure(&self, fault: Fault) -> Failure {
        let mut message = self.context.redactor.redact(&fault.message);
        self.context.run.module().spelling().apply(&mut message);
        let fault = Fault { message, ..fault };
        restart_instead_of_resend(Failure::of_request("desired", fault))
    }
}
